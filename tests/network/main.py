"""Measures how long unmodified clients pause when a node fails. WRIT_BINARY names the program.

A missed target is only reported. The run fails if a send fails, if an acknowledged record is missing, or if a pause on the
default network exceeds its ceiling in tests/expected-failures.txt.
"""
import argparse
import collections
import contextlib
import pathlib
import runpy
import shutil
import signal
import sys
import time

from hosts import Network, run
from nodes import NODES, Cluster, host_name
from scenarios import SCENARIOS
from traffic import TOPICS, Traffic

HERE = pathlib.Path(__file__).resolve().parent
WORK = HERE.parents[1] / "build/network"
PYTHON = (WORK / "venv/bin/python", "-B", HERE / "clients.py")
# The network caches names for all libraries alike, so the JVM's own cache of 30 s is off.
JAVA = ("java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Dsun.net.inetaddr.ttl=0",
        "-Dorg.slf4j.simpleLogger.showDateTime=true", "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
        "-cp", f"{WORK}/java/classes:{WORK}/java/lib/*", "Clients")
Library = collections.namedtuple("Library", "command format protocols")
BOTH = "classic", "consumer"
LIBRARIES = {"java": Library(JAVA, "java", BOTH), "librdkafka": Library((*PYTHON, "librdkafka"), "librdkafka", BOTH),
             "aiokafka": Library((*PYTHON, "aiokafka"), "json", ("classic",))}
is_tolerated = runpy.run_path(str(HERE.parent / "lib/expected_failures.py"))["is_tolerated"]
DELAY_MS, LOSS_PERCENT = 1, 0.1
MEMORY = pathlib.Path("/run")  # a tmpfs of this run, so that the machine's disk does not count


def parse():
    parser = argparse.ArgumentParser(prog="tests/network/run", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO", help=", ".join(SCENARIOS) + " (default: all)")
    parser.add_argument("--library", action="append", choices=LIBRARIES, help="run only these clients; can be repeated")
    parser.add_argument("--controller", action="store_true", help="the node that fails is the controller")
    parser.add_argument("--client-config", action="store_true", help="use the settings of writ client-config in every scenario")
    parser.add_argument("--delay-ms", type=float, default=DELAY_MS, help="the delay of a packet (default: %(default)s)")
    parser.add_argument("--loss-percent", type=float, default=LOSS_PERCENT, help="the share of packets that is lost (default: %(default)s)")
    parser.add_argument("--logs", type=pathlib.Path, default=WORK / "logs", help="where the logs of nodes and clients go")
    options = parser.parse_args()
    if unknown := set(options.scenarios) - set(SCENARIOS):
        parser.error(f"there is no scenario named {unknown.pop()}")
    return options


def measure(name, options):
    scenario, directory, logs = SCENARIOS[name], MEMORY / name, options.logs.resolve() / name
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    directory.mkdir()
    with contextlib.ExitStack() as stack:
        def opened(thing):
            return stack.enter_context(contextlib.closing(thing))

        network = opened(Network([*map(host_name, NODES), "clients"], directory, options.delay_ms / 1000, options.loss_percent / 100))
        cluster = opened(Cluster(network, directory, logs))
        cluster.form(TOPICS)
        controller = cluster.controller()
        victim = controller if options.controller else max(set(NODES) - {controller})
        libraries = {library: LIBRARIES[library] for library in options.library or LIBRARIES}
        traffic = opened(Traffic(cluster, network.hosts["clients"], victim, libraries))
        traffic.start(scenario.uses_client_config or options.client_config)
        traffic.rest()
        print(f"\n{name}: {scenario.title}\nbegins at {time.strftime('%T')}; controller: node {controller}; coordinator: node {victim}; logs: {logs}", flush=True)
        began = time.monotonic()
        scenario.play(network, cluster, traffic, victim)
        return traffic.finish(began)


def show(results, target_s):
    row = "{:11} {:43} {:>13} {:>7} {:7} {:>7}  {}"
    print(row.format("LIBRARY", "CLIENT", "LONGEST PAUSE", "TARGET", "", "MISSING", "FAILED SENDS"))
    for result in results:
        failed = ", ".join(f"{count} {error}" for error, count in result.failed.items()) or "0"
        print(row.format(result.library, result.client, f"{result.pause_s:.1f} s", f"{target_s} s",
                         "missed" if result.pause_s > target_s else "met", result.missing, failed), flush=True)


def exceeds_ceiling(name, results, options):
    if name != "rolling-update" or (options.delay_ms, options.loss_percent) != (DELAY_MS, LOSS_PERCENT):
        return False
    pauses = [result.pause_s for result in results if result.library == "aiokafka" and not result.client.endswith("producer")]
    return not is_tolerated("benchmark.network", max(pauses, default=0))


def main():
    options = parse()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # the first process of a PID namespace has no default action
    run("mount", "-t", "tmpfs", "tmpfs", MEMORY)
    missed = failed = missing = exceeded = 0
    for name in dict.fromkeys(options.scenarios or SCENARIOS):
        results = measure(name, options)
        show(results, SCENARIOS[name].target_s)
        missed += sum(result.pause_s > SCENARIOS[name].target_s for result in results)
        exceeded += exceeds_ceiling(name, results, options)
        failed += sum(result.failed.total() for result in results)
        missing += sum(result.missing for result in results)
    print(f"\n{'FAILED' if failed or missing or exceeded else 'ok'}: missing records: {missing}; failed sends: {failed}; missed targets: {missed}")
    return int(failed + missing + exceeded > 0)


if __name__ == "__main__":
    sys.exit(main())
