"""The command `writ`, and `python -m writ_broker`: the program replaces this process."""
import os
import signal
import sys

from writ_broker import _PROGRAM


def main() -> None:
    for number in signal.SIGPIPE, signal.SIGXFSZ:  # Python ignores them, and the program would inherit that
        signal.signal(number, signal.SIG_DFL)
    try:
        os.execv(_PROGRAM, [_PROGRAM, *sys.argv[1:]])
    except OSError as error:
        sys.exit(f"writ: cannot run {_PROGRAM}: {error.strerror}")


if __name__ == "__main__":
    main()
