"""A consumer reads from the replica in its rack, and goes on when that one is back after a crash.
There too it sees of transactions only what is committed."""
import subprocess
import threading

from support.three_nodes import Cluster

from node import wait


def served_as_follower(c: Cluster, node: int) -> int:
    text = c.at(node, "GET", "/metrics")[1]
    return next(int(line.split()[1]) for line in text.splitlines() if line.startswith("writ_fetch_follower_bytes_total "))


def leave_open(c: Cluster) -> None:
    """A producer dies in its transaction. It sends much, because kcat reads its input in blocks."""
    with subprocess.Popen(["kcat", "-P", "-b", c.kafka, "-t", "t", "-p", "0", "-m", "60", "-X", "transactional.id=x"],
                          stdin=subprocess.PIPE, text=True) as producer:
        try:
            print("never\n" * 2000, file=producer.stdin, flush=True)
            wait(lambda: "never" in c.kcat("-C", "-t", "t", "-e", "-q", "-X", "isolation.level=read_uncommitted").stdout)
        finally:
            producer.kill()


def main() -> None:
    with Cluster("--governance", "off", "--set", "rack=zone-%i") as c:
        c.create("t")
        near = c.partition("t")["leader"] % 3 + 1
        command = ["kcat", "-C", "-E", "-u", "-q", "-b", c.kafka, "-t", "t", "-p", "0", "-o", "beginning",
                   "-X", f"client.rack=zone-{near}"]
        sent, got = ["first"], []

        def send() -> bool:
            sent.append(str(len(sent)))
            c.kcat("-P", "-t", "t", "-p", "0", "-X", "enable.idempotence=true", stdin=sent[-1] + "\n")
            wait(lambda: got == sent)
            return True
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as reader:
            threading.Thread(target=lambda: [got.append(line.strip()) for line in reader.stdout or []]).start()
            try:
                wait(lambda: send() and served_as_follower(c, near) > 0)
                before = served_as_follower(c, near)
                leave_open(c)
                sent.append("committed")
                c.kcat("-P", "-t", "t", "-p", "0", "-X", "transactional.id=x", stdin="committed\n")
                send()
                assert served_as_follower(c, near) > before
                c.call("kill", str(near))
                c.call("start", str(near), "--wait")  # Debian's librdkafka would wait five minutes for it
                send()
            finally:
                reader.kill()


if __name__ == "__main__":
    main()
