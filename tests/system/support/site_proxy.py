"""A TCP load balancer on loopback, which can change its targets, hold responses back, and stand for a long distance."""
import contextlib
import itertools
import queue
import socket
import threading
import time

FETCH = b"\0\1"
IN_FLIGHT_MAX = 1024  # pieces of a delayed connection


class Balancer:
    """with Balancer(addresses) as b: connections to b.address go to each of b.targets in turn."""

    def __init__(self, targets=(), round_trip_s=0, port=0):
        self.targets = list(targets)
        self.round_trip_s = round_trip_s  # added to each new connection, whose data stays pipelined
        self.is_stalled = False
        self.bytes_per_s = None  # of each connection's responses
        self.stalled_topic = None  # the 16 bytes of an ID: connections that fetch it get no response
        self.listener = socket.create_server(("127.0.0.1", port))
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
            delay_s = self.round_trip_s / 2
            time.sleep(2 * delay_s)  # TCP's handshake
            port = self.targets[turn % len(self.targets)].rpartition(":")[2]
            with socket.create_connection(("127.0.0.1", int(port))) as server:
                requests = threading.Thread(target=carry, args=(client, server, note, delay_s), daemon=True)
                requests.start()
                carry(server, client, stall, delay_s)
                requests.join()


def received(source):
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            yield data


def delayed(pieces, delay_s):
    waiting = queue.Queue(IN_FLIGHT_MAX)

    def collect():
        for data in pieces:
            waiting.put((time.monotonic() + delay_s, data))
        waiting.put(None)

    threading.Thread(target=collect, daemon=True).start()
    for due, data in iter(waiting.get, None):
        time.sleep(max(0, due - time.monotonic()))
        yield data


def carry(source, sink, look, delay_s=0):
    with contextlib.suppress(OSError):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for data in delayed(received(source), delay_s) if delay_s else received(source):
            look(data)
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)
