# SPDX-License-Identifier: Apache-2.0
"""The connection to the worker, in plain multilang or in binary batches. multilang/internal/frame/doc.go describes the batches.

A task queues what it has to say as items, which mean the same in both encodings:

- A tuple id is an ack.
- (stream, link, values) is an emit of immutable values. The link is a bolt's anchors, or a spout's message id or None.
- A bytes object is any multilang message, already encoded as JSON.
"""

from __future__ import annotations

import json
import marshal
import math
import os
import select
import threading
from typing import Any, Union

from ._tuple import TupleID

Link = Union[tuple[TupleID, ...], int, None]
Item = Union[TupleID, tuple[str, Link, tuple[Any, ...]], bytes]

MAX_ITEMS = 2048  # in one batch
_MAX_BATCH = 1 << 20  # bytes, unless a single item is larger
_BATCH = 0xC6  # the first byte of a batch, which is followed by its length
_HEADER = 5
_END = b"\nend\n"
_MARSHAL_VERSION = 2
# The longest system call that waits for input, in seconds. A signal does not interrupt the call if it arrives just before the call or in
# another thread, and Python runs its handler only after the call has returned.
_LONGEST_WAIT = 0.25


def _plain(value: Any) -> Any:
    """Converts a number or an array of NumPy, or of a library that follows it."""
    if not callable(getattr(value, "tolist", None)):
        raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable")
    return value.tolist()


_to_json = json.JSONEncoder(separators=(",", ":"), default=_plain).encode


def encode(message: dict[str, Any]) -> bytes:
    """Encodes a multilang message as JSON."""
    return _to_json(message).encode()


def emit_message(stream: str, link: Link, values: tuple[Any, ...]) -> dict[str, Any]:
    """Returns the multilang message for an emit."""
    message: dict[str, Any] = {"command": "emit", "stream": stream, "tuple": values, "need_task_ids": False}
    if link is not None:
        message["anchors" if isinstance(link, tuple) else "id"] = link
    return message


def item_as_json(item: Item) -> bytes:
    """Encodes an item as a multilang message."""
    if isinstance(item, bytes):
        return item
    if isinstance(item, tuple):
        return encode(emit_message(*item))
    return b'{"command":"ack","id":%s}' % _to_json(item).encode()


def marshal_is_known() -> bool:
    """Reports whether this interpreter has the format that the worker expects. Python does not promise to keep it."""
    sample = [("é", 1 << 31, -1), 0.5, None, True, b"x"]
    data = b"[\5\0\0\0(\3\0\0\0u\2\0\0\0\xc3\xa9l\3\0\0\0\0\0\0\0\2\0i\xff\xff\xff\xffg\0\0\0\0\0\0\xe0?NTs\1\0\0\0x"
    return marshal.dumps(sample, _MARSHAL_VERSION) == data and marshal.loads(data) == sample


class Channel:
    """Where a task's output goes."""

    def __init__(self) -> None:
        self.items: list[Item] = []
        self.any_metric = True  # whether the worker accepts metrics that Java code has not registered

    def flush(self) -> None:
        """Sends the queued items."""
        raise NotImplementedError


class Pipes(Channel):
    """The pipes to a worker. One thread reads, and any thread may queue items and flush."""

    def __init__(self, source: int, sink: int) -> None:
        super().__init__()
        self.usable = True  # false in a forked process, and after a write that did not finish
        self._source = source
        self._sink = sink
        self._buffer = bytearray()
        self._searched = 0  # bytes of the buffer that hold no end of a JSON message
        self._batches = False
        self._max_batch = _MAX_BATCH
        self._lock = threading.RLock()
        self._writing = False

    def handshake(self, batches: bool) -> tuple[dict[str, Any], dict[str, Any]]:
        """Answers the worker's first message, and returns its configuration and context."""
        self._fill()
        if not self._buffer.lstrip().startswith(b"{"):
            raise ValueError("the worker's first message is not JSON; do not set gust.multilang.serializer to msgpack for this component")
        while (hello := self._cut()) is None:
            self._fill()
        with open(os.path.join(hello["pidDir"], str(os.getpid())), "w"):
            pass
        answer = {"pid": os.getpid(), "batches": 1} if batches else {"pid": os.getpid()}
        self._write(b"\n" + encode(answer) + _END)  # the newline ends anything that was printed before
        self._batches = batches
        self._max_batch = min(_MAX_BATCH, (hello["conf"].get("gust.multilang.message.max.bytes") or _MAX_BATCH) - _HEADER)
        return hello["conf"], hello["context"]

    def read(self, timeout: float | None) -> list[Any]:
        """Returns the messages that have arrived, or none after the timeout. Raises EOFError when the worker has closed the pipe."""
        while True:
            messages = list(iter(self._cut, None))
            if messages or not self._await_input(timeout):
                return messages
            self._fill()

    def _await_input(self, timeout: float | None) -> bool:
        """Returns whether the pipe has become readable within the timeout."""
        remaining = math.inf if timeout is None else timeout
        while not select.select([self._source], [], [], min(remaining, _LONGEST_WAIT))[0]:
            remaining -= _LONGEST_WAIT
            if remaining <= 0:
                return False
        return True

    def _fill(self) -> None:
        data = os.read(self._source, 1 << 16)
        if not data:
            raise EOFError
        self._buffer += data

    def _cut(self) -> Any:
        """Removes the first message from the buffer and decodes it. Returns None if it is incomplete."""
        buffer = self._buffer
        if not buffer:
            return None
        if buffer[0] == _BATCH and self._batches:
            end = _HEADER + int.from_bytes(buffer[1:_HEADER], "big")
            if len(buffer) < end:
                return None
            message = marshal.loads(buffer[_HEADER:end])
        else:
            end = buffer.find(_END, self._searched)
            if end < 0:
                self._searched = max(len(buffer) - len(_END), 0)
                return None
            message = json.loads(buffer[:end].decode())
            self._searched = 0
            end += len(_END)
        del buffer[:end]
        return message

    def flush(self) -> None:
        if not self.usable:
            self.items.clear()
            return
        with self._lock:
            if self._writing:  # a signal handler or a finalizer has interrupted this thread's own flush
                return
            self._writing = True
            try:
                while self.items and self.usable:
                    items = self.items[:MAX_ITEMS]
                    del self.items[: len(items)]
                    self._write(self._batch(items) if self._batches else _END.join(map(item_as_json, items)) + _END)
            finally:
                self._writing = False

    def _batch(self, items: list[Item]) -> bytes:
        body = marshal.dumps(items, _MARSHAL_VERSION)
        if len(body) > self._max_batch and len(items) > 1:
            half = len(items) // 2
            return self._batch(items[:half]) + self._batch(items[half:])
        return bytes([_BATCH]) + len(body).to_bytes(4, "big") + body

    def _write(self, data: bytes) -> None:
        # A signal handler can raise between a call and the assignment of its result. extend() stores the count without running
        # Python code in between, so a complete write is never taken for an incomplete one.
        counts: list[int] = []
        try:
            while (written := sum(counts)) < len(data):
                counts.extend(map(os.write, (self._sink,), (memoryview(data)[written:],)))
        except BaseException:
            self.usable = self.usable and sum(counts) == len(data)
            raise

    def abandon(self) -> None:
        """Stops all further output."""
        self.usable = False

    def close(self) -> None:
        """Closes the output, so that the worker sees the end even if other threads keep the process alive."""
        with self._lock:
            self.abandon()
            os.close(self._sink)
