# SPDX-License-Identifier: Apache-2.0
"""Runs a spout or bolt in a unit test, without a cluster. Values are converted as they are on their way to and from a worker."""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ._channel import Channel, encode, item_as_json
from ._components import BaseBolt, Component, Spout, StatefulBolt
from ._context import Context
from ._stateful_task import StatefulTask

__all__ = ["BoltRunner", "SpoutRunner"]


class _Recorder(Channel):
    def __init__(self) -> None:
        super().__init__()
        self.messages: list[dict[str, Any]] = []

    def flush(self) -> None:
        self.messages += [json.loads(item_as_json(item)) for item in self.items]
        self.items.clear()


class _MemoryClient:
    """Keeps a state in memory, in place of a state server."""

    def __init__(self) -> None:
        self.entries: dict[bytes, bytes] = {}

    def get(self, key: bytes) -> bytes | None:
        return self.entries.get(key)

    def get_encoded(self, keys: list[bytes]) -> list[bytes | None]:
        return [self.entries.get(key) for key in keys]

    def update_encoded(self, changes: Mapping[bytes, bytes | None]) -> None:
        for key, value in changes.items():
            if value is None:
                self.entries.pop(key, None)
            else:
                self.entries[key] = value

    def items(self) -> Iterable[tuple[bytes, bytes]]:
        return self.entries.items()

    def commit(self) -> None:
        """Does nothing, since State calls update_encoded only as part of a commit."""

    def _begin_commit(self) -> None:
        self.commit()

    def _end_commit(self, *, wait: bool) -> bool:
        return True

    def close(self) -> None:
        """Does nothing, so that the entries remain readable."""


class _Runner:
    def __init__(self, component: Component, conf: Mapping[str, Any] | None, raise_errors: bool) -> None:
        self.streams: dict[str, list[list[Any]]] = defaultdict(list)
        """The values of the emitted tuples, by stream."""
        self.errors: list[str] = []
        """The reported errors."""
        self.metrics: dict[str, list[Any]] = defaultdict(list)
        """The recorded values of each metric."""
        self._channel = _Recorder()
        self._exceptions: list[Exception] = []
        name = type(component).__name__.lower()
        context = Context({"taskid": 2, "componentid": name, "task->component": {"2": name}})
        self._task = component._attach(self._channel, {"topology.name": "test", **(conf or {})}, context)
        if raise_errors:
            self._task.on_exception = self._exceptions.append

    @property
    def emitted(self) -> list[list[Any]]:
        """The values of the tuples that were emitted on the default stream."""
        return self.streams["default"]

    def close(self) -> None:
        """Stops the component."""
        self._task.stop()
        self._collect()

    def _deliver(self, messages: list[dict[str, Any]]) -> list[list[Any]]:
        before = len(self.emitted)
        self._task.handle([json.loads(encode(message)) for message in messages])
        self._task.idle()
        self._collect()
        return self.emitted[before:]

    def _collect(self) -> None:
        self._channel.flush()
        messages, self._channel.messages = self._channel.messages, []
        for message in messages:
            self._record(message)
        if self._exceptions:
            first = self._exceptions[0]
            self._exceptions.clear()
            raise first

    def _record(self, message: dict[str, Any]) -> None:
        if message["command"] == "emit":
            self.streams[message["stream"]].append(message["tuple"])
        elif message["command"] == "error":
            self.errors.append(message["msg"])
        elif message["command"] == "metrics":
            self.metrics[message["name"]].append(message["params"])


class BoltRunner(_Runner):
    """Sets up a bolt and gives it tuples. Each call returns after batches have been processed and state has been committed.

    fields names the values of the input, and state has the initial entries of a StatefulBolt. The bolt's exceptions are raised in the
    test. With raise_errors=False they are added to errors instead.
    """

    def __init__(
        self,
        bolt: BaseBolt,
        fields: Sequence[str] = (),
        *,
        conf: Mapping[str, Any] | None = None,
        state: Mapping[Any, Any] | None = None,
        raise_errors: bool = True,
    ) -> None:
        super().__init__(bolt, conf, raise_errors)
        self.acked: list[list[Any]] = []
        """The values of the acked tuples."""
        self.failed: list[list[Any]] = []
        """The values of the failed tuples."""
        self._bolt = bolt
        self._fields = fields
        self._sent: dict[str, list[Any]] = {}
        self._client = _MemoryClient()
        if isinstance(self._task, StatefulTask):
            encoding = self._task.component.encoding
            self._client.entries = {encoding.key(key): encoding.value(value) for key, value in (state or {}).items()}
            self._task.open_client = lambda *_: self._client
        elif state is not None:
            raise TypeError(f"{type(bolt).__name__} is not a StatefulBolt, so it takes no state")
        self._task.start()
        self._collect()

    @property
    def state(self) -> dict[Any, Any]:
        """A copy of the committed state."""
        if not isinstance(self._bolt, StatefulBolt):
            raise TypeError(f"{type(self._bolt).__name__} is not a StatefulBolt, so it has no state")
        encoding = self._bolt.encoding
        return {encoding.load_key(key): encoding.load_value(data) for key, data in self._client.items()}

    def send(
        self, *values: Any, component: str = "source", stream: str = "default", fields: Sequence[str] | None = None
    ) -> list[list[Any]]:
        """Gives the bolt a tuple, and returns what it has emitted for it on the default stream."""
        return self.send_many([values], component=component, stream=stream, fields=fields)

    def send_many(
        self, rows: Iterable[Sequence[Any]], *, component: str = "source", stream: str = "default", fields: Sequence[str] | None = None
    ) -> list[list[Any]]:
        """Gives the bolt several tuples at once. fields replaces the runner's fields in the first call for a component and stream."""
        sources = self._bolt.context.raw.setdefault("source->stream->fields", {})
        names = sources.setdefault(component, {}).setdefault(stream, self._fields if fields is None else fields)
        messages = []
        for row in rows:
            if isinstance(row, str) or (names and len(row) != len(names)):
                raise ValueError(f"a tuple needs one value for each of the fields {list(names)}, but is {row!r}")
            tuple_id = str(len(self._sent))
            self._sent[tuple_id] = list(row)
            messages.append({"id": tuple_id, "comp": component, "stream": stream, "task": 1, "tuple": list(row)})
        return self._deliver(messages)

    def tick(self) -> list[list[Any]]:
        """Gives the bolt a tick, and returns what it has emitted for it on the default stream."""
        return self._deliver([{"id": "tick", "comp": "__system", "stream": "__tick", "task": -1, "tuple": [1]}])

    def _record(self, message: dict[str, Any]) -> None:
        if message["command"] in ("ack", "fail") and message["id"] in self._sent:
            (self.acked if message["command"] == "ack" else self.failed).append(self._sent[message["id"]])
        super()._record(message)


class SpoutRunner(_Runner):
    """Sets up and activates a spout, and asks it for tuples. Exceptions are treated as in BoltRunner."""

    def __init__(self, spout: Spout, *, conf: Mapping[str, Any] | None = None, raise_errors: bool = True) -> None:
        super().__init__(spout, conf, raise_errors)
        self._pending: list[int] = []
        self._task.start()
        self._deliver([{"command": "activate"}])

    def next_tuple(self) -> list[list[Any]]:
        """Asks for tuples once, and returns what the spout has emitted on the default stream."""
        return self._deliver([{"command": "next"}])

    def ack_all(self) -> None:
        """Acks all pending tuples."""
        self._settle("ack")

    def fail_all(self) -> None:
        """Fails all pending tuples."""
        self._settle("fail")

    def _settle(self, command: str) -> None:
        pending, self._pending = self._pending, []
        self._deliver([{"command": command, "id": serial} for serial in pending])

    def _record(self, message: dict[str, Any]) -> None:
        if message["command"] == "emit" and "id" in message:
            self._pending.append(message["id"])
        super()._record(message)
