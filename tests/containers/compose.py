"""The image and deploy/compose.yaml on Podman, with clients on the published ports."""
import json
import os
import pathlib
import subprocess

import engine
from engine import inspect
from runtime import run, wait

NODES = "writ-1", "writ-2", "writ-3"
SINGLE, CLUSTER = "127.0.0.1:9092", "127.0.0.1:19092,127.0.0.1:29092,127.0.0.1:39092"


def compose(*words):
    return run("docker-compose", *words).stdout


def container(service):
    return f"writ-{service}-1"


def is_healthy(name):
    """Runs the container's health check, which Podman would otherwise leave to a timer of systemd."""
    return run("podman", "healthcheck", "run", name, check=False).returncode == 0


def await_health(*names):
    wait(f"{names} to be healthy", lambda: all(map(is_healthy, names)))


def log(name):
    done = run("podman", "logs", name, check=False)
    return done.stdout + done.stderr


def await_log(name, text):
    wait(f"{name} to log '{text}'", lambda: text in log(name))


def volume(name):
    return pathlib.Path(inspect("volume", name)["Mountpoint"])


def assert_private(directory, owner):
    assert (directory / "token").stat().st_uid == owner
    assert not [path.name for path in directory.iterdir() if path.stat().st_mode & 0o007]


def stop(*names):
    for name in names:
        run("podman", "stop", "-t", 120, name)
        assert inspect("container", name)["State"]["ExitCode"] == 0, name


def up(*services):
    process = subprocess.Popen(["docker-compose", "--progress", "quiet", "up", "-d", "--wait", "--no-build", *services])
    names = [container(service) for service in services or ["writ"]]
    wait(f"{names} to be healthy", lambda: process.poll() or all(map(is_healthy, names)))
    assert process.wait(300) == 0


def produce(servers, numbers):
    run("kcat", "-P", "-E", "-b", servers, "-t", "t", "-X", "enable.idempotence=true", input="".join(f"{n}\n" for n in numbers))


def assert_records(servers, count):
    found = run("kcat", "-C", "-b", servers, "-t", "t", "-e", "-q").stdout.split()
    assert sorted(map(int, found)) == list(range(count)), found


def image_alone():
    *command, image = engine.documented(pathlib.Path(), "run")
    for count in 10, 20:
        run(*command, "-d", "--replace", "--name", "alone", "-e", "WRIT_GOVERNANCE", image)
        await_health("alone")
        run("curl", "-fs", "http://127.0.0.1:9192/readyz")
        produce(SINGLE, range(count - 10, count))
        assert_records(SINGLE, count)
        assert_private(volume("writ"), 100)
        stop("alone")


def any_user():
    """A user that the image does not know, and an admin listener on another port."""
    command = ("podman", "run", "-d", "--user", "4711:4712", "--passwd=false", "--read-only", "--cap-drop", "all",
               "-e", "WRIT_ADMIN_LISTEN=127.0.0.1:8000")
    run(*command, "--name", "idle", "--entrypoint", "sleep", "writ", 600)
    assert run("podman", "healthcheck", "run", "idle", check=False).returncode == 1
    run(*command, "--name", "any", "-v", "any:/var/lib/writ", "writ")
    await_health("any")
    assert_private(volume("any"), 4711)
    stop("any")


def one_node():
    up()
    produce(SINGLE, range(10))
    assert_records(SINGLE, 10)
    run("curl", "-fs", "http://127.0.0.1:9192/healthz")
    assert "at writ:9092" in run("kcat", "-L", "-b", f"{address(container('writ'))}:9092").stdout
    compose("exec", "-T", "writ", "writ", "status", "--data", "/var/lib/writ")
    stop(container("writ"))
    run("podman", "rm", container("writ"))
    run("podman", "volume", "rm", "writ_data")
    compose("up", "-d", "--no-build")
    await_log(container("writ"), "was formed before")


def lose_volume(number):
    run("podman", "rm", "-f", "-t", 0, container(f"writ-{number}"))
    run("podman", "volume", "rm", f"writ_data-{number}")


def three_nodes():
    up(*NODES)
    for number in 1, 2, 3:
        assert compose("exec", "-T", f"writ-{number}", "cat", "/proc/net/if_inet6") == "", "the container has an IPv6 address"
        run("curl", "-fs", f"http://127.0.0.1:{number}9192/healthz")
        assert f"broker {number} at 127.0.0.1:{number}9092" in run("kcat", "-L", "-b", f"127.0.0.1:{number}9092").stdout
    produce(CLUSTER, range(100))
    lose_volume(2)
    produce(CLUSTER, range(100, 200))
    up(*NODES)
    compose("--profile", "cluster", "down")
    up(*NODES)
    assert_records(CLUSTER, 200)
    for number in 1, 2, 3:
        lose_volume(number)
    compose("up", "-d", "--no-build", *NODES)
    for service in NODES:
        await_log(container(service), "was formed before")


def address(name):
    return inspect("container", name)["NetworkSettings"]["Networks"]["writ_default"]["IPAddress"]


def cut(a, b, action="add"):
    """Both containers must have their network, which `podman init` creates before their programs start."""
    for here, there in (a, b), (b, a):
        run("nsenter", "-n", "-t", inspect("container", here)["State"]["Pid"], "ip", "route", action, "blackhole", address(there))


def cluster_ids():
    return {json.loads((volume(f"writ_data-{number}") / "node.json").read_text())["cluster_id"] for number in (1, 2, 3)}


def partitions_during_the_first_start():
    nodes = one, two, three = [container(service) for service in NODES]
    compose("create", "--no-build", *NODES)
    run("podman", "start", "--attach", container("secret"))
    run("podman", "init", *nodes)
    cut(one, three)
    cut(two, three)
    run("podman", "start", *nodes)
    await_log(one, "node 3 does not: cannot reach")
    await_log(three, "node 1 does not: cannot reach")
    assert not any(map(is_healthy, nodes)) and not any(cluster_ids())

    # The founder reaches both, but they do not reach each other.
    cut(one, three, "delete")
    await_log(one, "waiting for node 3 to form the cluster")
    run("podman", "restart", "-t", 0, one)
    assert not any(cluster_ids())
    cut(two, three, "delete")
    await_health(*nodes)
    (first,) = cluster_ids()

    # The founder has lost its volume and is cut off from the others.
    lose_volume(1)
    compose("create", "--no-build", "writ-1")
    run("podman", "init", one)
    for other in two, three:
        cut(one, other)
    run("podman", "start", one)
    await_log(one, "node 2 does not respond")
    for other in two, three:
        cut(one, other, "delete")
    await_health(one)
    assert cluster_ids() == {first}
    stop(*nodes)


def check(packages, work):
    engine.configure(work)
    os.chdir(packages)
    os.environ["WRIT_GOVERNANCE"] = "off"
    run("ip", "link", "set", "lo", "up")
    for name, service in json.loads(compose("--profile", "cluster", "config", "--format", "json"))["services"].items():
        assert service["read_only"] and os.path.samefile("{context}/{dockerfile}".format(**service["build"]), "Containerfile")
        run("podman", "tag", "writ", f"writ-{name}")
    with open(work / "engine/service.log", "w", encoding="utf-8") as output:  # the service ends with the namespace
        subprocess.Popen(["podman", "system", "service", "-t", "0", os.environ["DOCKER_HOST"]], stderr=output)
    wait("Podman's socket", lambda: os.path.exists(engine.SOCKET))
    for case in image_alone, any_user, one_node, three_nodes, partitions_during_the_first_start:
        run("podman", "rm", "--all", "-f", "-t", 0)
        run("podman", "volume", "rm", "--all")
        try:
            case()
        except Exception:
            for name in run("podman", "ps", "--all", "--format", "{{.Names}}").stdout.split():
                print(f"== {name}\n{log(name)[-3000:]}")
            raise
        print(f"ok   compose: {case.__name__}", flush=True)
