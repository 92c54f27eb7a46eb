"""A network and a mount namespace for the test's own process."""
import os
import subprocess
import sys


def enter_namespace(setup=":"):
    """Starts this program again in new namespaces, after the shell command `setup`. Skips the test where that is not allowed."""
    if "WRIT_TEST_NAMESPACE" in os.environ:
        return
    command = ["unshare", "-mn" if os.getuid() == 0 else "-rmn", "sh", "-c", f'ip link set lo up && {setup} && exec "$@"', "sh"]
    if subprocess.run([*command, "true"], check=False).returncode:
        sys.exit(77)
    os.execvpe(command[0], [*command, sys.executable, *sys.orig_argv[1:]], {**os.environ, "WRIT_TEST_NAMESPACE": "1"})
