"""Events over WebSocket, with the `websockets` package as the client."""
import asyncio
import json
import sys

import websockets
from access.revocation import writ
from suites import suite
from support.events_node import EventsCluster, EventsNode
from support.events_socket import receive, rejection

from gateway.events_gateway import GRANTS, RECORDS, raw, until_closed
from node import main, wait

OBJECT = {"format": "json", "schema": {"type": "object", "required": ["n"]}}


def open_socket(n, query="", at=None, **options):
    return websockets.connect(n.url(at).replace("http", "ws", 1) + RECORDS + query, open_timeout=100, ping_interval=None,
                              max_size=None, **options)


async def send(ws, **message):
    await ws.send(json.dumps(message))
    return await receive(ws, "sent", "error")


async def close_code(ws):
    await asyncio.wait_for(ws.wait_closed(), 100)
    return ws.close_code


async def sending_and_receiving(n):
    async with open_socket(n, "?receive=false") as sender, open_socket(n, "?from=latest&where=/even=true") as reader:
        for i in range(300):
            await sender.send(json.dumps({"id": i, "send": {"key": "k", "value": {"n": i, "even": i % 2 == 0}}}))
        results = [await receive(sender, "sent") for _ in range(300)]
        assert {r["id"]: r["response"]["records"][0]["offset"] for r in results} == {i: i for i in range(300)}
        records = [await receive(reader, "record") for _ in range(150)]
        assert [(r["key"], r["value"]["n"]) for r in records] == [("k", i) for i in range(0, 300, 2)]

        result = await send(sender, id="bad", send={"value": {}})
        assert (result["id"], result["status"]) == ("bad", 422), result
        assert (await send(sender, topic="shop.none", send={"value": 1}))["status"] == 404
        twice = [await send(sender, idempotency_key="k-1", send=[{"value": {"n": 300}}]) for _ in range(2)]
        assert [r["response"]["records"][0]["offset"] for r in twice] == [300, 300], twice
        for text in ("", "{", '{"credit":1}', '{"sned":1}'):
            await sender.send(text)
            assert (await receive(sender, "error"))["response"]["code"] == "message.invalid"
        large = json.dumps({"send": {"value": {"n": 301, "even": True, "text": "é" * 300000}}}, ensure_ascii=False)
        await sender.send([large[:7], large[7:100000], large[100000:]])  # in fragments
        assert (await receive(sender, "sent"))["status"] == 200
        assert (await receive(reader, "record"))["value"]["text"] == "é" * 300000
        await asyncio.wait_for(await reader.ping(b"there?"), 100)
    assert sender.close_code == 1000

    async with open_socket(n, f"?cursor={records[9]['cursor']}&limit=2") as ws:
        assert [(await receive(ws, "record"))["offset"] for _ in range(2)] == [19, 20]
        assert await close_code(ws) == 1000


async def credit(n):
    async with open_socket(n, "?from=earliest&credit=0") as ws:
        offsets = []
        for amount in (2, 1, 40):
            await ws.send(json.dumps({"credit": amount}))
            offsets += [(await receive(ws, "record"))["offset"] for _ in range(amount)]
            await ws.send(json.dumps({"send": {"value": {"n": -1}}}))  # a further record would arrive before its result
            assert (await receive(ws, "sent", "record"))["event"] == "sent"
        assert offsets == list(range(43))


async def bad_input(n):
    assert await rejection(open_socket(n, origin="https://b.example")) == 403
    assert await rejection(open_socket(n, origin="http://localhost:5173")) == 101
    for query in ("?credit=-1", "?credit=x", "?receive=no", "?cursor=x", "?nonsense=1"):
        assert await rejection(open_socket(n, query)) == 400, query
    for message, code in ((b"binary", 1003), (" " * (4 << 20) + " ", 1009)):
        async with open_socket(n, "?receive=false") as ws:
            await asyncio.gather(ws.send(message), return_exceptions=True)
            assert await close_code(ws) == code

    # As Firefox sends it, and with a frame behind it.
    head = (f"GET {RECORDS}?receive=false HTTP/1.1\r\nHost: x\r\nUpgrade: WebSocket\r\nConnection: keep-alive, Upgrade\r\n"
            "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n").encode()
    for frame, code in ((b"\x81\x01a", 1002), (b"\x09\x81\0\0\0\0a", 1002),
                        (b"\x81\x81\0\0\0\0\xff", 1007), (b"\x88\x82\0\0\0\0\x03\xe8", 1000)):
        with raw(n.url()) as s:
            s.sendall(head + frame)
            response, _, frames = until_closed(s).partition(b"\r\n\r\n")
        assert b"Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=" in response  # RFC 6455, 1.3
        assert frames[0] == 0x88 and int.from_bytes(frames[2:4]) == code, frames
    for old, new, status in ((b"Version: 13", b"Version: 8", b" 426 "), (b"dGhl", b"", b" 400 "), (b", Upgrade", b"", b" 400 ")):
        with raw(n.url()) as s:
            s.sendall(head.replace(old, new))
            assert status in s.recv(100)
    wait(lambda: n.metric("writ_events_streams") == 0)


async def credentials(n):
    writ(n, "apply", "-f", "-", stdin=GRANTS)
    writ(n, "access", "on")
    token = writ(n, "token", "add", "job", "--role", "consumer").strip()
    ticket = n.events("POST", "/v1/topics/shop.t/tickets", {"where": "/n=7"}, token=n.status["token"]).json["ticket"]
    assert await rejection(open_socket(n)) == 401
    assert await rejection(open_socket(n, f"?ticket={ticket}&receive=false")) == 403
    async with open_socket(n, f"?ticket={ticket}&from=earliest") as ws:
        assert (await receive(ws, "record"))["offset"] == 7
        assert (await send(ws, send={"value": {"n": 1}}))["status"] == 403
    async with open_socket(n, "?from=latest", subprotocols=["writ", "writ.bearer." + token]) as ws:
        assert ws.subprotocol == "writ" and (await send(ws, send={"value": {"n": 1}}))["status"] == 403
        writ(n, "token", "revoke", "job")
        assert (await receive(ws, "end"))["status"] == 401 and await close_code(ws) == 4401
    async with open_socket(n, f"?ticket={ticket}&from=latest") as ws:
        n.call("term", "1")
        assert await close_code(ws) == 1001


def test_one_node() -> None:
    with EventsNode() as n:
        n.make_topic("shop.t", value=OBJECT)
        for part in (sending_and_receiving, credit, bad_input, credentials):
            asyncio.run(part(n))


async def resume_elsewhere(c):
    c.produce("shop.t", [json.dumps({"n": i}) for i in range(500)], "-X", "sticky.partitioning.linger.ms=0")
    async with open_socket(c, "?from=earliest&credit=200", at=1) as ws:
        records = [await receive(ws, "record") for _ in range(200)]
        c.call("kill", "1")
        assert await close_code(ws) == 1006
    async with open_socket(c, "?cursor=" + records[-1]["cursor"], at=2) as ws:
        await ws.send(json.dumps({"send": {"value": {"n": 500}}}))
        records += [await receive(ws, "record") for _ in range(301)]
    assert sorted(r["value"]["n"] for r in records) == list(range(501))


@suite("gate")
def test_cluster_loses_the_node() -> None:
    with EventsCluster() as c:
        c.make_topic("shop.t", partitions=3, value=OBJECT)
        asyncio.run(resume_elsewhere(c))


if __name__ == "__main__":
    main(sys.modules[__name__])
