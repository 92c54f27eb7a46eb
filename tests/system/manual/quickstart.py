"""deploy/quickstart stops at Ctrl-C and ignores personal settings and client logs. tests/packages/first-command runs it on bare Debian."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from suites import suite

from node import BINARY, ROOT, main

CASE_DEFAULTS = suite("soak")

# Presses Ctrl-C at the first call. Like kcat, it handles the signal and exits normally.
KCAT = """#!/bin/sh
trap : INT
if mkdir "$0.interrupted" 2>/dev/null; then kill -INT 0; fi
exec {kcat} "$@"
"""

# Since version 2.5, librdkafka logs such a line in some runs, even with -q.
LOGGING_KCAT = """#!/bin/sh
case " $* " in *" log_level=4 "*) ;; *) echo "%6|0|GETSUBSCRIPTIONS|rdkafka| Telemetry client instance id changed" >&2 ;; esac
exec {kcat} "$@"
"""


def path_with_kcat(directory, script):
    kcat = pathlib.Path(directory, "kcat")
    kcat.write_text(script.format(kcat=shutil.which("kcat")), encoding="utf-8")
    kcat.chmod(0o755)
    return f"{directory}:{os.environ['PATH']}"


def quickstart(directory, **variables):
    env = dict(os.environ, WRIT_BINARY=BINARY, WRIT_QUICKSTART=f"{directory}/run", WRIT_QUICKSTART_RECORDS="30", **variables)
    try:
        # A background job inherits an ignored SIGINT, which a shell cannot trap.
        return subprocess.run(["env", "--default-signal=INT", f"{ROOT}/deploy/quickstart"], env=env, text=True,
                              capture_output=True, start_new_session=True, timeout=900, check=False)
    finally:
        subprocess.run([f"{ROOT}/deploy/dev-cluster", "down", "--dir", f"{directory}/run/cluster"],
                       capture_output=True, timeout=120, check=False)


def test_personal_settings():
    with tempfile.TemporaryDirectory() as home:
        os.mkdir(f"{home}/.config")
        pathlib.Path(home, ".config/kcat.conf").write_text("security.protocol=ssl\n", encoding="utf-8")
        pathlib.Path(home, ".curlrc").write_text("--fail\n", encoding="utf-8")
        cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")  # where dev-cluster reserves ports
        done = quickstart(home, HOME=home, XDG_CACHE_HOME=cache, PIP_NO_INDEX="1")
        assert done.returncode == 0 and "\n12. " in done.stdout and "ord-10207, which has no payment" in done.stdout, done


def test_client_logs():
    with tempfile.TemporaryDirectory() as directory:
        done = quickstart(directory, PATH=path_with_kcat(directory, LOGGING_KCAT), PIP_NO_INDEX="1")
        assert done.returncode == 0 and "\n12. " in done.stdout, done


def test_interrupt():
    with tempfile.TemporaryDirectory() as directory:
        done = quickstart(directory, PATH=path_with_kcat(directory, KCAT))
        assert done.returncode == 130 and "\n4. " in done.stdout and "\n5. " not in done.stdout, done
        assert f"dev-cluster down --dir {directory}/run/cluster" in done.stderr, done.stderr


if __name__ == "__main__":
    main(sys.modules[__name__])
