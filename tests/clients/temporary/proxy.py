"""A proxy in front of each node, which makes the requests of chosen clients fail.

It sends such a request to another node, which is neither the leader nor the coordinator. The request thus has no effect,
and the response is a real refusal. The proxy then replaces its error code by the planned one.
"""
import collections
import contextlib
import socket
import struct
import threading
from collections.abc import Callable
from contextlib import AbstractContextManager

from responses import APIS, CODES, Response

FAILURES = 2  # in a row; librdkafka repeats a commit twice
SILENT_FOLLOWER = "a silent follower"  # a real condition, in place of an error's name
REFUSALS = CODES["NOT_LEADER_OR_FOLLOWER"], CODES["NOT_COORDINATOR"]
TRANSACTIONAL = {api: f"transactional {api}" for api in ("FindCoordinator", "InitProducerId", "Produce")}  # kinds of their own
MISSPELLED = {"AddPartitionsToTxn": (b"-copy", b"-none"), "ListOffsets": (b"-new", b"-non")}
SESSION_ERRORS = "FETCH_SESSION_ID_NOT_FOUND", "INVALID_FETCH_SESSION_EPOCH", "FETCH_SESSION_TOPIC_ID_ERROR"
FIRST_VERSION = {("Produce", "UNKNOWN_TOPIC_ID"): 13, (TRANSACTIONAL["Produce"], "UNKNOWN_TOPIC_ID"): 13, ("Fetch", "UNKNOWN_TOPIC_ID"): 13,
                 ("Fetch", "FENCED_LEADER_EPOCH"): 9, ("Fetch", "UNKNOWN_LEADER_EPOCH"): 9,
                 ("ListOffsets", "FENCED_LEADER_EPOCH"): 4, ("ListOffsets", "UNKNOWN_LEADER_EPOCH"): 4,
                 ("ListOffsets", "OFFSET_NOT_AVAILABLE"): 5, ("OffsetFetch", "UNSTABLE_OFFSET_COMMIT"): 7}


class Plan:
    """The error that one client gets for each kind of request."""

    def __init__(self, errors: dict[str, str]) -> None:
        self.errors = errors
        self.left = dict.fromkeys(errors, FAILURES)
        self.returned: collections.Counter[str] = collections.Counter()


def substitute(api: str, error: str, response: Response) -> bool:
    """Returns False if the response is no refusal that could have this error."""
    if error in SESSION_ERRORS:
        places = [p for p in response.errors if p.code == CODES["FETCH_SESSION_ID_NOT_FOUND"]]
    elif api in ("FindCoordinator", "InitProducerId"):  # any node serves them, unless they name a transactional ID
        places = response.errors
    else:
        places = [p for p in response.errors if p.code in REFUSALS]
    for place in places:
        if not (api == "OffsetFetch" and place.is_partition and error == "COORDINATOR_NOT_AVAILABLE"):  # as a node does
            response.set_error(place, CODES[error])
    return bool(places)


def send(peer: socket.socket, frame: bytes) -> None:
    peer.sendall(struct.pack(">i", len(frame)) + frame)


def receive(peer: socket.socket) -> bytes:
    head = peer.recv(4, socket.MSG_WAITALL)
    if len(head) < 4:
        raise ConnectionResetError
    return peer.recv(struct.unpack(">i", head)[0], socket.MSG_WAITALL)


def call(node: socket.socket, request: bytes) -> bytes:
    send(node, request)
    return receive(node)


class Proxy:
    def __init__(self, silence: Callable[[], AbstractContextManager[None]]) -> None:
        self.plans: dict[str, Plan] = {}  # by client ID
        self.silence = silence

    def start(self, listener: socket.socket, node: str, other: str) -> None:
        def accept() -> None:
            with contextlib.suppress(OSError):
                while True:
                    threading.Thread(target=self.serve, args=(listener.accept()[0], node, other), daemon=True).start()
        threading.Thread(target=accept, daemon=True).start()

    def serve(self, client: socket.socket, *addresses: str) -> None:
        with client, contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            node, other = (stack.enter_context(socket.create_connection(address.rsplit(":", 1))) for address in addresses)
            while True:
                send(client, self.respond(receive(client), node, other))

    def respond(self, request: bytes, node: socket.socket, other: socket.socket) -> bytes:
        key, version, _, size = struct.unpack_from(">hhih", request)
        api, plan = APIS[key], self.plans.get(request[10:10 + size].decode())
        if api == "ApiVersions":  # both nodes must know the client's software
            call(other, request)
        kind = TRANSACTIONAL.get(api, api) if b"-transactions" in request else api
        if not plan or not plan.left.get(kind):
            return call(node, request)
        error = plan.errors[kind]
        if version < FIRST_VERSION.get((kind, error), 0):
            plan.left[kind] = 0
            return call(node, request)
        frame = self.fail(api, error, request, node, other)
        if frame is None:
            return call(node, request)
        plan.left[kind] = 0 if error == SILENT_FOLLOWER else max(0, plan.left[kind] - 1)
        plan.returned[kind] += 1
        return frame

    def fail(self, api: str, error: str, request: bytes, node: socket.socket, other: socket.socket) -> bytes | None:
        version = struct.unpack_from(">h", request, 2)[0]
        if error == SILENT_FOLLOWER:
            with self.silence():
                return call(node, request)
        if error == "UNKNOWN_TOPIC_OR_PARTITION" and api in MISSPELLED:  # the node's response depends on the client
            known, unknown = MISSPELLED[api]
            return call(node, request.replace(known, unknown)).replace(unknown, known) if known in request else None
        if error == "UNSTABLE_OFFSET_COMMIT":
            response = Response(api, version, call(node, request))
            for place in response.errors:
                response.set_error(place, CODES[error] if place.is_partition else place.code)
            return bytes(response.frame)
        response = Response(api, version, call(other, request))
        return bytes(response.frame) if substitute(api, error, response) else None
