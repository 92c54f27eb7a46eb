"""Small applications of a generated package for asyncio, which return what a user would observe. They run on the packages
of release 0.5.0 and later.

    programs_asyncio.py SERVERS RUN    as programs.py"""
import asyncio
import contextlib
import json
import signal
import sys
import threading
import uuid

import pydantic
from aiokafka.admin import AIOKafkaAdminClient
from contracts import (
    Consumer,
    Producer,
    Rejected,
    envelopes,
    events,
    notices,
    shipments,
)

SERVERS, RUN = sys.argv[1:]
CONFIG = {"bootstrap_servers": [SERVERS]}
RECORDS = {"events": 4, "envelopes": 3}
POLLS_MAX, POLL_SECONDS = 4000, 0.05


class Identified(pydantic.BaseModel):
    id: str


async def handle_all(group, topic, handler):
    """Returns when the group has committed each record, which the handler may not have got if it went to a retry topic."""
    consumer, admin = Consumer(CONFIG, group=f"{RUN}-{group}"), AIOKafkaAdminClient(bootstrap_servers=SERVERS)
    consumer.on(topic)(handler)
    running = asyncio.create_task(consumer.run())
    await admin.start()
    for _ in range(POLLS_MAX):
        await asyncio.sleep(POLL_SECONDS)
        offsets = await admin.list_consumer_group_offsets(f"{RUN}-{group}") if consumer.running else {}
        if running.done() or any(at.topic == topic.name and own.offset == RECORDS[topic.name] for at, own in offsets.items()):
            break
    consumer.stop()
    await asyncio.gather(running, admin.close())


def is_in_loop():
    return threading.current_thread() is threading.main_thread()


async def finds_handlers_by_class():
    found, handlers = [], {events.Order: "ordered", events.Payment: "paid"}

    async def handle(event):
        found.append(f"{type(event).__name__} {handlers.get(type(event))}")
    await handle_all("classes", events.TOPIC, handle)
    return found


async def archives_any_model():
    found = []

    async def archive(event: pydantic.BaseModel):
        found.append(event.model_dump_json())
    await handle_all("archive", events.TOPIC, archive)
    return found


async def annotates_its_own_model():
    found = []

    async def handle(event: Identified):
        found.append(type(event).__name__)
    await handle_all("own", events.TOPIC, handle)
    return found


async def reads_envelopes():
    found = []

    async def handle(event):
        found.append(f"{type(event).__name__} {event.type_} {event.item_id}")
    await handle_all("envelopes", envelopes.TOPIC, handle)
    return found


async def returns_an_awaitable():
    found = []

    async def save(was_in_loop):
        found.append(was_in_loop)
    await handle_all("lambda", events.TOPIC, lambda event: save(is_in_loop()))
    return found[0]


async def looks_at_sigterm():
    found = []

    async def handle(event):
        found.append(signal.getsignal(signal.SIGTERM) == signal.SIG_DFL)
    await handle_all("signal", envelopes.TOPIC, handle)
    return found[0]


async def validates_requests():
    adapter, found = pydantic.TypeAdapter(shipments.Cancelled | shipments.Placed), []
    for request in {"type": "placed", "id": "s"}, {"id": "s"}, {"type": "placed", "id": uuid.UUID(int=1)}:
        try:
            found.append(adapter.validate_python(request).type_)
        except pydantic.ValidationError:
            found.append("invalid")
    return found


async def sends_its_own_model():
    login = pydantic.create_model("Login", id=pydantic.SecretStr)(id="hidden")
    async with Producer(CONFIG) as producer:
        with contextlib.suppress(Rejected):
            return await producer.send(login, notices.TOPIC) >= 0
    return False


async def sends_a_message():
    consumer, found = Consumer(CONFIG, group=f"{RUN}-notices"), []

    @consumer.on(notices.TOPIC)
    async def handle(event, record):
        if record.header("run") == RUN.encode():
            found.extend(name for name, _ in record.headers)
            consumer.stop()
    async with Producer(CONFIG) as producer:
        await producer.send(notices.Notices(id="n"), headers={"run": RUN})
    await consumer.run()
    return found


PROGRAMS = (finds_handlers_by_class, archives_any_model, annotates_its_own_model, reads_envelopes, returns_an_awaitable,
            looks_at_sigterm, validates_requests, sends_its_own_model, sends_a_message)


async def main():
    return {program.__name__: result for program, result in zip(PROGRAMS, await asyncio.gather(*(program() for program in PROGRAMS)))}


if __name__ == "__main__":
    print(json.dumps(asyncio.run(main())))
