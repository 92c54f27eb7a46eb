"""The first steps: writ init and writ check-config."""
import base64
import hashlib
import os
import pty
import subprocess
import time

from support.backups import Place, text_of, writ

from node import BINARY, Node, main


def talk(*answers, folder, flags=()):
    """writ init on a terminal: what it has printed"""
    pid, fd = pty.fork()
    if pid == 0:
        os.chdir(folder)
        os.execv(BINARY, ["writ", "init", *flags])
    told, asked = b"", 0
    try:
        for answer in answers:
            while not told[asked:].endswith(b": "):
                told += os.read(fd, 65536)
            asked = len(told)
            os.write(fd, answer.encode() + b"\n")
        while True:
            told += os.read(fd, 65536)
    except OSError:
        pass
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), told.decode()


def test_init_asks():
    with Place() as place:
        code, told = talk("2", "3", "broker-1", "0.0.0.0", "broker-1", "broker-2", "10.0.0.3:9092", "::1", "", "x",
                          "optional", "out", folder=place.path, flags=["--open"])
        assert code == 0 and "twice" in told and "without a port" in told, told
        for n, host in enumerate(["broker-1", "broker-2", "[::1]"], 1):
            path = place / f"out/node-{n}.conf"
            assert writ("check-config", path).stdout == f"{path} is valid\n"
            text = text_of(path)
            for line in (f"node: {n}\n", f'kafka-listen: "{host}:9092"', f'replica-listen: "{host}:9392"',
                         'data: "/var/lib/writ"', "governance: optional", "cluster-id: ", "\n# ",
                         "\nopen: on\n"):
                assert line in text, (line, text)
        code, told = talk("3", "a", "b", "::1", "/srv/writ", "", "closed", folder=place.path)
        assert code == 0 and "\nkafka-listen: off\n" in text_of(place / "closed/::1.sh"), told
        code, told = talk("1", "\x04", folder=place.path)
        assert code == 2 and "nothing was written" in told, told


def test_init_takes_flags():
    with Place() as place:
        writ("init", "--hosts", "127.0.0.1", "--out", place / "one", "--data", place / "data", "--governance", "off")
        writ("check-config", place / "one/node-1.conf")
        for wrong in (["--hosts", "a,b"], ["--hosts", "a", "--voters", "1@a:1"], ["--hosts", "a b"], ["--host", "a"],
                      ["--hosts", "a", "--governance", "no"], ["--hosts", "a", "--data", 'x"y'], []):
            assert writ("init", *wrong, "--out", place / "two", check=False).returncode == 2, wrong
        assert not os.path.exists(place / "two")
        old = writ("init", "--voters", "1@127.0.0.1:9291", "--out", place / "old")
        assert old.stdout == f"{place / 'old'}/node-1.bundle\n" and "cluster-id" in old.stderr, old
        assert text_of(place / "old/node-1.conf").count("\n") == 4


def test_a_cluster_takes_an_earlier_token():
    with Place() as place:
        with Node() as n:
            token = n.status["token"]
        with open(place / "token", "w", encoding="utf-8") as f:
            f.write(token + "\n")
        writ("init", "--voters", "1@127.0.0.1:0", "--out", place / "x", check=False)
        writ("init", "--hosts", "127.0.0.1", "--out", place / "b", "--token-file", place / "token")
        with subprocess.Popen([BINARY, "serve", "--data", place / "data", "--bundle", place / "b/node-1.bundle",
                               "--kafka-listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0", "--peer-listen",
                               "127.0.0.1:0", "--log-file", place / "log"]) as p:
            end = time.monotonic() + 20
            while not os.path.exists(place / "data/token") and time.monotonic() < end:
                time.sleep(0.05)
            p.terminate()
        digest = base64.urlsafe_b64encode(hashlib.sha256(token.encode()).digest()).decode().rstrip("=")
        assert digest in text_of(place / "data/cluster.json"), text_of(place / "log")
        assert subprocess.run(["grep", "-rF", "-e", token, place / "b", place / "data"], check=False).returncode == 1
        assert writ("init", "--hosts", "a", "--out", place / "c", "--token-file", "/etc/hostname",
                    check=False).returncode == 1


def test_check_config_tells_all():
    with Place() as place:
        with open(place / "conf", "w", encoding="utf-8") as f:
            f.write("memroy: 1GiB\nmemory: lots\nlog-level: loud\n")
        done = writ("check-config", place / "conf", check=False)
        assert done.returncode == 1
        for word in ("conf:1: unknown key", "conf:2: memory", "log-level", "data directory", "4 errors"):
            assert word in done.stderr, done.stderr


if __name__ == "__main__":
    import __main__
    main(__main__)
