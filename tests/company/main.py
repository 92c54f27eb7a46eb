"""Builds the cluster of a company in its third year, plays a bad week, and accounts for every record."""
import argparse
import os
import signal
import socket
import sys
import threading
import traceback

import story


def step_names(text):
    names = [name for name in text.split(",") if name]
    if unknown := set(names) - set(story.STEPS):
        raise argparse.ArgumentTypeError(f"no step is named {min(unknown)}; the steps are {', '.join(story.STEPS)}")
    return names


def parse():
    parser = argparse.ArgumentParser(prog="tests/company/run", description=__doc__,
                                     epilog=f"The steps are {', '.join(story.STEPS)}. WRIT_BINARY names the program to test.")
    parser.add_argument("--seed", type=int, default=1, help="chooses the catalogue, the traffic and the nodes that fail (default: 1)")
    parser.add_argument("--scale", type=float, default=1, help="1 (default) is 6,000 partitions; 0.02 takes a few minutes")
    parser.add_argument("--idle", type=float, metavar="SHARE",
                        help="choose the largest load that leaves this share of the processors idle, and play the events at full length")
    parser.add_argument("--only", type=step_names, default=story.STEPS, metavar="STEP,...", help="run only these steps")
    parser.add_argument("--skip", type=step_names, default=[], metavar="STEP,...", help="leave out these steps")
    parser.add_argument("--keep", action="store_true", help="leave the cluster running, and print how to use and stop it")
    parser.add_argument("--standby", action="store_true", help="add a standby site 100 ms away")
    parser.add_argument("--source", action="store_true", help="add a cluster 100 ms away from which a link copies")
    parser.add_argument("--upgrade-from", type=os.path.realpath, metavar="PROGRAM",
                        help="begin with this program of the previous release, and run the step upgrade instead of age")
    parser.add_argument("--plant-loss", action="store_true", help="destroy acknowledged records, so that the run must fail")
    parser.add_argument("--endure", type=float, metavar="MINUTES", help="instead of the age and the week, look for leaks for this long")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting for all nodes")
    parser.add_argument("--logs", metavar="DIR", help="copy the nodes' logs to this directory at the end")
    options = parser.parse_args()
    if not 0 < options.scale <= 100:
        parser.error("--scale must be above 0 and at most 100")
    if options.idle is not None and not 0 < options.idle < 1:
        parser.error("--idle must be between 0 and 1")
    if not all("=" in pair for pair in options.set):
        parser.error("--set takes KEY=VALUE")
    if options.endure:
        options.skip = [*options.skip, "age", *story.EVENTS]
    options.skip = [*options.skip, "age" if options.upgrade_from else "upgrade"]
    options.steps = [name for name in options.only if name not in options.skip]
    if options.upgrade_from and ("upgrade" not in options.steps or options.standby or options.source):
        parser.error("--upgrade-from needs the step upgrade, and cannot be combined with --standby or --source")
    return options


def work(options, parent):
    """Runs in a session of its own, so that it can outlive the command. Until it detaches, it ends when the command does."""
    detached = threading.Event()

    def follow_parent():
        parent.recv(1)
        if not detached.is_set():
            os.killpg(0, signal.SIGKILL)

    def detach(status):
        detached.set()
        for descriptor in range(3):
            os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
        parent.send(bytes([status]))

    os.setsid()
    threading.Thread(target=follow_parent, daemon=True).start()
    try:
        parent.send(bytes([story.run(options, detach)]))
    except Exception:  # noqa: BLE001
        traceback.print_exc()
    finally:
        os.killpg(0, signal.SIGKILL)  # clients may still be waiting for nodes that are gone


def main():
    options = parse()
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    to_worker, to_parent = socket.socketpair()
    if os.fork() == 0:
        to_worker.close()
        work(options, to_parent)
    to_parent.close()
    return (to_worker.recv(1) or b"\1")[0]


if __name__ == "__main__":
    sys.exit(main())
