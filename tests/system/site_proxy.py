"""A TCP load balancer on loopback, which can change its targets and hold responses back."""
import contextlib
import itertools
import socket
import threading
import time

FETCH = b"\0\1"


class Balancer:
    """with Balancer(addresses) as b: connections to b.address go to each of b.targets in turn."""

    def __init__(self, targets=()):
        self.targets = list(targets)
        self.is_stalled = False
        self.bytes_per_s = None  # of each connection's responses
        self.stalled_topic = None  # the 16 bytes of an ID: connections that fetch it get no response
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"

    def __enter__(self):
        threading.Thread(target=self._accept, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.is_stalled, self.stalled_topic = False, None
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            for turn in itertools.count():
                threading.Thread(target=self._serve, args=(self.listener.accept()[0], turn), daemon=True).start()

    def _serve(self, client, turn):
        last_fetch = b""

        def note(data):
            nonlocal last_fetch
            last_fetch = data if data[4:6] == FETCH else last_fetch

        def stall(data):
            if rate := self.bytes_per_s:
                time.sleep(len(data) / rate)
            while self.is_stalled or ((topic := self.stalled_topic) and topic in last_fetch):
                time.sleep(0.02)

        with client, contextlib.suppress(OSError, ZeroDivisionError):
            port = self.targets[turn % len(self.targets)].rpartition(":")[2]
            with socket.create_connection(("127.0.0.1", int(port))) as server:
                requests = threading.Thread(target=carry, args=(client, server, note), daemon=True)
                requests.start()
                carry(server, client, stall)
                requests.join()


def carry(source, sink, look):
    with contextlib.suppress(OSError):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(1 << 16):
            look(data)
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)
