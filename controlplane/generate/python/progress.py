"""Decides when the Consumer's last record was handled, and only then lets the client commit it."""
from __future__ import annotations

import contextlib
import dis
import inspect
import logging
from collections.abc import Iterator
from typing import Any

import confluent_kafka

_NOT_ASSIGNED = (-172, -190)  # librdkafka's STATE and UNKNOWN_PARTITION
_NO_OFFSET = -168
# The instructions at which a function drops an iterator in its normal course, as for break and return.
_DROPS = ("POP_TOP", "POP_ITER", "END_FOR", "RETURN_", "STORE_FAST", "STORE_NAME", "STORE_GLOBAL", "DELETE_FAST")
_log = logging.getLogger("writ")
Place = tuple[int, int, str]


def place_of_loop() -> Place:
    """For a generator: the frame that resumes or drops it, with the position and the name of its current instruction."""
    loop = inspect.currentframe()
    for _ in range(2):  # a variable that kept this function's own frame would form a cycle
        loop = loop.f_back if loop else None
    return (id(loop), loop.f_lasti, dis.opname[loop.f_code.co_code[loop.f_lasti]]) if loop else (0, 0, "")


def left_by_exception(resumed: Place, dropped: Place) -> bool:
    """Python does not tell a generator why its loop has ended. An exception drops it at the instruction that has failed."""
    return dropped[0] == resumed[0] and dropped[1] != resumed[1] and not dropped[2].startswith(_DROPS)


@contextlib.contextmanager
def _ignoring(*codes: int) -> Iterator[None]:
    try:
        yield
    except confluent_kafka.KafkaException as error:
        if error.args[0].code() not in codes:
            raise


class Progress:
    """The client commits the offsets that are stored here: periodically, before a rebalance and when it is closed."""

    def __init__(self, client: Any) -> None:
        self._client = client
        self.message: Any = None  # the application has it, and may not have handled it
        self.failed = False  # its handler has raised an exception

    def advance(self) -> None:
        """The application asks for a record, so it has handled the last one, or must get it again."""
        if self.message is not None and self.failed:
            position = confluent_kafka.TopicPartition(self.message.topic(), self.message.partition(), self.message.offset())
            with _ignoring(*_NOT_ASSIGNED):  # the partition's next owner gets the record
                self._client.seek(position)
            self.message = None
        self.handled()

    def handled(self) -> None:
        if self.message is not None:
            with _ignoring(*_NOT_ASSIGNED):
                self._client.store_offsets(message=self.message)
        self.message, self.failed = None, False

    def commit(self) -> None:
        if not self.failed:
            self.handled()
        with _ignoring(_NO_OFFSET):
            for partition in self._client.commit(asynchronous=False):
                if partition.error and partition.error.code() != _NO_OFFSET:
                    raise confluent_kafka.KafkaException(partition.error)

    def abandon(self, quietly: bool) -> None:
        message, self.message = self.message, None
        if message is not None and not self.failed and not quietly:
            _log.warning("offset %d of %s, partition %d, will be delivered again; if it was handled, call commit() before "
                         "closing the Consumer", message.offset(), message.topic(), message.partition())
