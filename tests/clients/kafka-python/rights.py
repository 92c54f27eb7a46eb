"""Rules and users with the command line that comes with kafka-python, as an administrator types it."""
import subprocess
import sys

import steps
from steps import PREFIX, check


def admin(*words):
    user = ["-S", "SASL_SSL", "-M", steps.MECHANISM, "-U", steps.USER, "-P", steps.PASSWORD, "-C", "ssl_cafile=" + steps.CA]
    done = subprocess.run([sys.executable, "-m", "kafka.admin", "-b", steps.BOOTSTRAP.split(",")[0], *user, *words],
                          capture_output=True, text=True, timeout=90, check=False)
    check(done.returncode == 0, f"{' '.join(words)}: {done.stderr[-300:]}")
    return done.stdout


def rights():
    name = PREFIX + "billing"
    rule = ("--principal", "User:" + name, "--operation", "read", "--resource-type", "topic", "--resource-name", PREFIX)
    admin("acls", "create", *rule, "--pattern-type", "prefixed")
    check(name in admin("acls", "describe"), "the rule is listed")
    admin("acls", "delete", "--principal", "User:" + name)
    check(name not in admin("acls", "describe"), "it is gone")
    admin("users", "alter-scram-credentials", "--upsert", name + ":SCRAM-SHA-512:secret")
    check(name in admin("users", "describe-scram-credentials"), "the user is listed")
    admin("users", "alter-scram-credentials", "--delete", name + ":SCRAM-SHA-512")
    check(name not in admin("users", "describe-scram-credentials"), "it is gone")
    return "a rule and a user made, listed and deleted"
