"""A wrong, used or damaged data folder is refused with a sentence that says what to do."""
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

from support.ports import free_address

import node


def serve(data, *flags, timeout=60):
    done = subprocess.run([node.BINARY, "serve", "--data", data, "--kafka-listen", "127.0.0.1:0",
                           "--admin-listen", "127.0.0.1:0", *flags],
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=timeout)
    return done.returncode, done.stderr


def refused(data, *words, flags=()):
    status, err = serve(data, *flags)
    assert status == 1, (status, err)
    for word in words:
        assert word in err, (word, err)


def test_second_process():
    with node.Node() as n:
        refused(n.data, "in use by another process", f"pid {n.pid()}", "stop it first")
        assert n.http("GET", "/readyz")[0] == 200  # the first one is undisturbed


def test_wrong_folder():
    with node.Node() as n:
        n.call("term", "1")
        refused(n.data, "belongs to node 1", "--node 1", flags=("--node", "2"))
        refused(n.data, "belongs to cluster", flags=("--cluster-id", "AAAAAAAAAAAAAAAAAAAAAA"))
        foreign = os.path.join(n.base, "foreign")
        os.makedirs(foreign)
        with open(os.path.join(foreign, "thesis.txt"), "w", encoding="utf-8") as f:
            f.write("x")
        refused(foreign, "not a Writ data directory")
        refused(os.path.join(n.base, "a", "b"), "its parent must exist")
        assert os.listdir(foreign) in (["thesis.txt", "lock"], ["lock", "thesis.txt"])
        n.start()


def test_a_cluster_that_is_there_is_not_begun():
    """An empty folder may be a disk that is not mounted; one that began alone joins nobody."""
    with node.Node("--governance", "off") as n:
        data = os.path.join(n.base, "other")
        refused(data, "is its disk mounted", flags=("--cluster-id", "AAAAAAAAAAAAAAAAAAAAAA"))
        assert not os.path.exists(data)
        token = n.http("POST", "/v1/join-tokens", {})[1]["token"]
        n.call("term", "1")
        refused(n.data, "started its own cluster",
                flags=("--join", n.me["admin"], "--join-token", token, "--peer-listen", "127.0.0.1:9"))
        n.start()


def test_an_empty_folder_of_another_node_begins_nothing():
    """Its disk is not mounted, or lost: records that it took would be on an island."""
    with tempfile.TemporaryDirectory() as base:
        data = os.path.join(base, "data")
        refused(data, "--new-cluster", "writ node replace 3", flags=("--node", "3"))
        refused(data, "writ node replace 3", flags=("--node", "3", "--bundle", os.path.join(base, "deleted")))
        assert not os.path.exists(data)


def test_what_may_pass_is_tried_again():
    """systemd starts the node again after status 75, not after 1."""
    with tempfile.TemporaryDirectory() as base, socket.create_server(("127.0.0.1", 0)) as used:
        data, port = os.path.join(base, "data"), used.getsockname()[1]
        for flag in ("--kafka-listen", "--admin-listen", "--peer-listen"):
            status, err = serve(data, flag, f"127.0.0.1:{port}")
            assert status == 75 and "in use" in err, (flag, status, err)
        status, err = serve(data, "--kafka-listen", "no-such-host.invalid:0")
        assert status == 75 and "no-such-host.invalid" in err, (status, err)


def test_a_log_in_a_new_folder():
    with tempfile.TemporaryDirectory() as base:
        data = os.path.join(base, "data")
        log = os.path.join(data, "logs", "writ.log")
        with subprocess.Popen([node.BINARY, "serve", "--data", data, "--kafka-listen", "127.0.0.1:0",
                               "--admin-listen", "127.0.0.1:0", "--log-file", log]) as p:
            def ready():
                if not os.path.exists(log):
                    return False
                with open(log, encoding="utf-8") as f:
                    return '"event":"ready"' in f.read()
            node.wait(ready)
            p.send_signal(signal.SIGTERM)
        assert p.returncode == 0


def status_table(n):
    env = dict(os.environ, WRIT_SERVER=n.me["admin"], WRIT_TOKEN=n.status["token"])
    return subprocess.run([node.BINARY, "status"], env=env, stdout=subprocess.PIPE, text=True, check=True).stdout


def test_a_cluster_that_began_and_a_node_that_joined():
    """The first may be an island of a node that lost its folder, and says so while it is alone. The other one,
    started again without peer-listen, would wait for the others for ever."""
    with node.Node("--governance", "off", "--set", "peer-listen=127.0.0.1:0") as n:
        token = n.http("POST", "/v1/join-tokens", {})[1]["token"]
        data, peer = os.path.join(n.base, "late"), free_address()
        told = f"a new cluster ({n.status['cluster_id']}) began with this node alone"
        status, ready, _ = n.http("GET", "/readyz", token=False)
        assert status == 200 and ready["ready"] and told in ready["note"], ready
        assert f"Node 1: {told}" in status_table(n)
        for flags in (("--join", n.me["admin"], "--join-token", token, "--peer-listen", peer), ()):
            with subprocess.Popen([node.BINARY, "serve", "--data", data, "--kafka-listen", "127.0.0.1:0",
                                   "--admin-listen", "127.0.0.1:0", *flags],
                                  stderr=subprocess.PIPE, text=True) as p:
                line = next((x for x in p.stderr if '"event":"ready"' in x), None)
                p.send_signal(signal.SIGTERM)
                p.stderr.read()
            assert line and p.returncode == 0
        assert "note" not in n.http("GET", "/readyz")[1] and told not in status_table(n)  # it is meant to be one


def test_a_node_that_nobody_can_reach_takes_nobody():
    with tempfile.TemporaryDirectory() as base:
        data, admin = os.path.join(base, "lone"), free_address()
        with subprocess.Popen([node.BINARY, "serve", "--data", data, "--kafka-listen", "127.0.0.1:0",
                               "--admin-listen", admin], stderr=subprocess.DEVNULL) as p:
            def add():
                return subprocess.run([node.BINARY, "node", "add", "--data", data], text=True,
                                      capture_output=True, check=False)
            node.wait(lambda: add().returncode == 0)
            added = add()
            assert "--peer-listen HOST:9292" in added.stderr, added.stderr  # without it nobody reaches the new one
            token = added.stdout.split()[-1]
            refused(os.path.join(base, "late"), "start it with peer-listen",
                    flags=("--join", f"http://{admin}", "--join-token", token, "--peer-listen", "127.0.0.1:9"))
            assert not os.path.exists(os.path.join(base, "late"))
            p.send_signal(signal.SIGTERM)


def test_beginning():
    data = "/nonexistent/writ"
    status, err = serve(data, "--join", "http://127.0.0.1:1")
    assert status == 2 and "must be set together" in err, (status, err)


def test_a_refused_join_keeps_nothing():
    """A wrong token: the sentence says what to do, and the next try is not in the way of this one."""
    with node.Node("--governance", "off", "--set", "peer-listen=127.0.0.1:0") as n:
        data = os.path.join(n.base, "late")
        wrong = ".".join(("A" * 22, "A" * 43, "A" * 22))
        joins = ("--join", n.me["admin"], "--join-token", wrong, "--peer-listen", "127.0.0.1:9")
        for flags in (joins, ("--node", "2", *joins)):
            status, err = serve(data, *flags)
            assert status == 1 and "nothing was kept" in err and "create a new one" in err, err
            assert "urn:" not in err, err  # the sentence, not the whole problem
            assert not os.path.exists(data), os.listdir(data)
        os.mkdir(data)  # one that was there stays, empty
        refused(data, "nothing was kept", flags=joins)
        assert os.listdir(data) == [], os.listdir(data)


def test_a_join_passes_silent_nodes_over():
    """A frozen node takes connections and never answers: the next one is asked, and SIGTERM is heard."""
    with node.Node("--governance", "off", "--set", "peer-listen=127.0.0.1:0") as n, \
            socket.create_server(("127.0.0.1", 0)) as silent:
        token = n.http("POST", "/v1/join-tokens", {"node": 4})[1]["token"]
        peer = free_address()
        flags = ["--join-token", token, "--peer-listen", peer, "--kafka-listen", "127.0.0.1:0",
                 "--admin-listen", "127.0.0.1:0"]
        data, frozen = os.path.join(n.base, "late"), f"http://127.0.0.1:{silent.getsockname()[1]}"
        refused(data, "the token is for node 4, not 1",
                flags=("--node", "1", "--join", n.me["admin"], *flags[:4]))

        def join(urls):
            return subprocess.Popen([node.BINARY, "serve", "--data", data, "--join", urls, *flags],
                                    stderr=subprocess.PIPE, text=True)
        with join(frozen) as p:
            silent.accept()[0].close()  # it has asked by now
            silent.accept()  # and asks again
            p.send_signal(signal.SIGTERM)
            assert "stopped while waiting to join" in p.communicate(timeout=60)[1]
        with join(f"{frozen},{n.me['admin']}") as p:
            node.wait(lambda: any(x["id"] == 4 and x["state"] == "active"
                                  for x in n.http("GET", "/v1/nodes")[1]["items"]))
            p.send_signal(signal.SIGTERM)
            assert "does not respond" in p.communicate(timeout=60)[1] and p.returncode == 0


def test_a_bundle_of_another_node():
    with tempfile.TemporaryDirectory() as base:
        out = os.path.join(base, "bundles")
        same = subprocess.run([node.BINARY, "init", "--out", out, "--voters",
                               "1@127.0.0.1:9,2@127.0.0.1:8,3@127.0.0.1:9"],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=60)
        assert same.returncode != 0 and "nodes 1 and 3 have the same address" in same.stderr, same
        subprocess.run([node.BINARY, "init", "--out", out, "--voters",
                        "1@127.0.0.1:7,2@127.0.0.1:8,3@127.0.0.1:9"],
                       stdout=subprocess.PIPE, check=True, timeout=60)
        bundle = os.path.join(out, "node-2.bundle")
        refused(os.path.join(base, "data"), f"the bundle {bundle} belongs to node 2, not to node 3",
                flags=("--node", "3", "--bundle", bundle))
        assert not os.path.exists(os.path.join(base, "data"))


def test_damaged_raft_log():
    """Bytes flipped in the middle of the control plane's log: refused, and not touched."""
    with node.Node("--governance", "off") as n:
        for i in range(5):
            n.produce(f"t{i}", ["x"])
        n.call("term", "1")
        raft = os.path.join(n.data, "raft")
        log = sorted(f for f in os.listdir(raft) if f.startswith("log-"))[0]
        path = os.path.join(raft, log)
        shutil.copy(path, path + ".saved")
        with open(path, "r+b") as f:
            f.seek(700)
            old = f.read(4)
            f.seek(700)
            f.write(bytes(b ^ 0xFF for b in old))
        status, err = serve(n.data)
        assert status == 1, (status, err)
        assert "damaged" in err or "corrupt" in err, err
        os.replace(path + ".saved", path)
        n.start()
        assert n.consume("t4") == ["x"]


def rewrite_audit(n, change):
    n.call("term", "1")
    with open(os.path.join(n.data, "audit", "audit.log"), "r+b") as f:
        lines = change(f.read().splitlines(keepends=True))
        f.seek(0)
        f.truncate()
        f.writelines(lines)
    n.start()


def test_audit_file_that_was_changed():
    """Missing or altered audit records are an alarm, not a refusal: the node serves, and says so."""
    changes = [lambda lines: lines[1:],
               lambda lines: [lines[0].replace(b"done", b"gone")] + lines[1:]]
    for change in changes:
        with node.Node() as n:
            n.http("PUT", "/v1/teams/a", {"kind": "Team", "name": "a"})
            assert n.http("GET", "/v1/audit/verify")[1]["ok"] is True
            rewrite_audit(n, change)
            node.wait(lambda: n.http("GET", "/v1/status")[1]["alarms"])
            status, verdict, _ = n.http("GET", "/v1/audit/verify")
            assert status == 200 and verdict["ok"] is False, verdict
            assert n.http("GET", "/readyz", token=False)[0] == 200


def test_audit_file_that_lost_its_end():
    """Records that Raft still has are written again at the next start."""
    with node.Node() as n:
        n.http("PUT", "/v1/teams/a", {"kind": "Team", "name": "a"})
        rewrite_audit(n, lambda lines: lines[:-2] + [lines[-2][:50]])
        assert n.http("GET", "/v1/audit/verify")[1]["ok"] is True
        assert not n.http("GET", "/v1/status")[1]["alarms"]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
