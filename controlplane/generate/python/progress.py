"""Decides when the Consumer's last record was handled, and only then lets the client commit it."""
from __future__ import annotations

import logging
import re
import sys
from typing import Any

import confluent_kafka

_NOT_ASSIGNED = (-172, -190)  # librdkafka's STATE and UNKNOWN_PARTITION
_NO_OFFSET = -168
_LEFT_MAX = 3  # times in a row that a record is left unconfirmed before that is an error
_LOOKUP_S = 10
_MARK = "writ-unconfirmed="  # the metadata of a committed offset counts the consumers that have left its record
_REMEDY = "if it was handled, call commit() before you leave the loop or close the Consumer"
_log = logging.getLogger("writ")


def _name(message: Any) -> str:
    return f"offset {message.offset()} of {message.topic()}, partition {message.partition()},"


def _no_progress(message: Any) -> RuntimeError:
    return RuntimeError(f"{_name(message)} was delivered {_LEFT_MAX} times in a row and is still not confirmed; {_REMEDY}, "
                        "or read with poll()")


class Progress:
    """The client commits the offsets that are stored here: periodically, before a rebalance and when it is closed."""

    def __init__(self, client: Any, commits_itself: bool) -> None:
        self._client, self._commits_itself = client, commits_itself
        self.message: Any = None  # the application has it, and may not have handled it
        self.iterator: object = None  # identifies the iterator that has returned it; None stands for poll
        self._left = 0  # iterators that have returned it and were not resumed
        self._has_warned = False
        self.metadata: dict[str, str] = {}  # of the commits, by topic

    def next(self, iterator: object, timeout: float) -> Any:
        """Returns the next message, or None. Python does not tell an iterator whether its loop has ended normally or by
        an exception, so the last message comes again unless the iterator that has returned it is the one that asks."""
        if self.message is not None and self.iterator not in (None, iterator):
            self._left = (self._left + 1) % _LEFT_MAX  # a loop that retries after the error gets the record again
            if not self._left:
                raise _no_progress(self.message)
            if not self._has_warned:
                self._has_warned = True
                _log.warning("%s is delivered again, because its loop has ended; %s", _name(self.message), _REMEDY)
        else:
            self.handled()
            message = self._client.poll(timeout)
            if message is not None and message.error():
                raise confluent_kafka.KafkaException(message.error())
            self.message = message
        self.iterator = iterator
        return self.message

    def handled(self) -> None:
        if self.message is not None:
            try:
                if self.metadata and self.message.topic() in self.metadata:
                    self._store_with_metadata(self.message)
                else:
                    self._client.store_offsets(self.message)
            except confluent_kafka.KafkaException as error:
                if error.args[0].code() not in _NOT_ASSIGNED:
                    raise
        self.message, self._left = None, 0

    def _store_with_metadata(self, message: Any) -> None:
        epoch = message.leader_epoch()
        self._client.store_offsets(offsets=[confluent_kafka.TopicPartition(
            message.topic(), message.partition(), message.offset() + 1, self.metadata[message.topic()], -1 if epoch is None else epoch)])

    def repeat(self) -> None:
        """The client delivers the last message again, unless it loses the partition."""
        self._client.seek(confluent_kafka.TopicPartition(self.message.topic(), self.message.partition(), self.message.offset()))
        self.message, self._left = None, 0

    def commit(self) -> None:
        self.handled()
        try:
            partitions = self._client.commit(asynchronous=False)
        except confluent_kafka.KafkaException as error:
            if error.args[0].code() != _NO_OFFSET:
                raise
            return
        for partition in partitions:
            if partition.error and partition.error.code() != _NO_OFFSET:
                raise confluent_kafka.KafkaException(partition.error)

    def end_block(self, has_failed: bool) -> None:
        """The Consumer's with block ends. close follows."""
        if not has_failed and self.iterator is None:
            self.handled()

    def close(self) -> None:
        try:
            self._abandon(has_failed=sys.exc_info()[0] is not None)
        finally:
            self._client.close()

    def _abandon(self, has_failed: bool) -> None:
        """Leaves the last message to the group's next consumer. Raises RuntimeError if the previous ones did so too."""
        message, self.message = self.message, None
        if message is None or has_failed:
            return
        if self._commits_itself and message.topic() not in self.metadata and self._count_in_group(message) >= _LEFT_MAX:
            raise _no_progress(message)
        _log.warning("%s will be delivered again; %s", _name(message), _REMEDY)

    def _count_in_group(self, message: Any) -> int:
        """Commits the position before the message, with the number of consumers that have left it there."""
        place = message.topic(), message.partition(), message.offset()
        try:
            last = self._client.committed([confluent_kafka.TopicPartition(*place)], _LOOKUP_S)[0]
            if last.error or last.offset > message.offset():  # another member has taken over the partition
                return 0
            mark = re.fullmatch(_MARK + "([0-9])", last.metadata or "") if last.offset == message.offset() else None
            count = min(int(mark[1]) + 1, _LEFT_MAX) if mark else 1
            self._client.commit(offsets=[confluent_kafka.TopicPartition(*place, f"{_MARK}{count}")], asynchronous=False)
        except confluent_kafka.KafkaException:  # the record is delivered again in any case
            return 0
        return count
