# SPDX-License-Identifier: Apache-2.0
"""The tasks of bolts that process one tuple at a time, and of those that process batches."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sized
from contextlib import suppress
from itertools import repeat
from time import monotonic
from typing import TYPE_CHECKING, Any

from ._channel import Channel, Item, encode
from ._task import FLUSH_SECONDS, SYNC, Task, call, check_ran
from ._tuple import Source, Tuple, TupleID

if TYPE_CHECKING:
    from ._components import BaseBolt, BatchBolt, Bolt


class Inputs:
    """Any number of tuples as the default anchors. A single Tuple can take its place."""

    def __init__(self, tuples: Iterable[Tuple] = ()) -> None:
        self._tuples = tuple(tuples)

    @property
    def _ids(self) -> tuple[TupleID, ...]:
        return tuple([tup._ids[0] for tup in self._tuples if tup._ids])


def ids_of(anchors: Tuple | Iterable[Tuple]) -> tuple[TupleID, ...]:
    """Returns the ids of explicit anchors."""
    ids = []
    for tup in [anchors] if isinstance(anchors, Tuple) else anchors:
        if not tup._ids:
            raise ValueError(f"cannot anchor on {tup!r}, which has already been acked or failed")
        ids.append(tup._ids[0])
    return tuple(ids)


class BaseBoltTask(Task):
    """Decodes a bolt's input, and answers heartbeats and ticks in their order among the tuples."""

    component: BaseBolt

    def __init__(self, component: BaseBolt, channel: Channel) -> None:
        super().__init__(component, channel)
        self.current: Tuple | Inputs = Inputs()
        self.acks: list[Item] = self.items
        self._sources: dict[tuple[str, str, int], Source] = {}

    def handle(self, messages: list[Any]) -> None:
        tuples: list[Tuple] = []
        for message in messages:
            if isinstance(message, dict):
                message = message["comp"], message["stream"], message["task"], [(message["id"],), message["tuple"]]
            component, stream, task, rows = message
            if stream == "__heartbeat" or (stream == "__tick" and component == "__system"):
                if tuples:
                    self.execute(tuples)
                    tuples = []
                if stream == "__heartbeat":
                    if rows[1]:  # The topology is about to stop.
                        self.finish_batch()
                    self.items.append(SYNC)
                    continue
                for ids in rows[::2]:
                    self.tick()
                    self.items.extend(ids)
            else:
                tuples.extend(map(Tuple, rows[::2], repeat(self._source(component, stream, task)), rows[1::2]))
        if tuples:
            self.execute(tuples)

    def _source(self, component: str, stream: str, task: int) -> Source:
        source = self._sources.get((component, stream, task))
        if source is None:
            fields = self.component.context.raw.get("source->stream->fields", {}).get(component, {}).get(stream, ())
            source = self._sources[component, stream, task] = Source(component, stream, task, fields)
        return source

    def execute(self, tuples: list[Tuple]) -> None:
        raise NotImplementedError

    def tick(self) -> None:
        try:
            call(self.component.tick)
        except Exception as error:
            self.caught(error)

    def finish_batch(self) -> None:
        """Processes the tuples that have been collected for a batch."""

    def caught(self, error: Exception) -> None:
        """Handles an exception from the component's code."""
        self.on_exception(error)

    def ack(self, tup: Tuple) -> None:
        ids, tup._ids = tup._ids, ()
        self.acks.extend(ids)

    def fail(self, tup: Tuple) -> None:
        ids, tup._ids = tup._ids, ()
        if ids:
            self.items.append(encode({"command": "fail", "id": ids[0]}))


class BoltTask(BaseBoltTask):
    """Calls process() for each tuple."""

    component: Bolt

    def __init__(self, component: Bolt, channel: Channel) -> None:
        super().__init__(component, channel)
        # A stateful bolt's uncommitted changes, and how many of them were made before the current call.
        self.changes: Sized = ()
        self.mark = 0
        self.used: Sized = ()  # the mutable values of its state that the current call has used

    def execute(self, tuples: list[Tuple]) -> None:
        process: Callable[[Tuple], object] = self.component.process
        auto_ack, acks, changes, used = self.component.auto_ack, self.acks, self.changes, self.used
        due = monotonic() + FLUSH_SECONDS
        for tup in tuples:
            self.current = tup
            self.mark = len(changes)
            try:
                if (result := process(tup)) is not None:
                    check_ran(result)
                if used:
                    self.settle()
            except Exception as error:
                self.caught(error)
                self.fail(tup)
            if auto_ack:
                acks += tup._ids
                tup._ids = ()
            if monotonic() >= due:
                self.between_tuples()
                due = monotonic() + FLUSH_SECONDS
        self.current = Inputs()

    def settle(self) -> None:
        """Stores the changes that the current call has made in place."""

    def between_tuples(self) -> None:
        """Runs about once a millisecond while there is input."""
        self.channel.flush()


class BatchTask(BaseBoltTask):
    """Collects tuples, and calls process_batch() when there are enough or the first has waited long enough."""

    component: BatchBolt

    def __init__(self, component: BatchBolt, channel: Channel) -> None:
        super().__init__(component, channel)
        self._waiting: list[Tuple] = []
        self._due = 0.0
        self._in_batch = False
        self._terminated = False

    def start(self) -> None:
        super().start()
        size, seconds = self.component.batch_size, self.component.batch_seconds
        if size < 1 or seconds < 0:
            raise ValueError(f"batch_size must be at least 1 and batch_seconds at least 0, not {size} and {seconds}")

    def handle(self, messages: list[Any]) -> None:
        super().handle(messages)
        if monotonic() >= self._due:
            self.idle()

    def execute(self, tuples: list[Tuple]) -> None:
        if len(self._waiting) == 0 or len(self._waiting) + len(tuples) >= self.component.batch_size:
            self._due = monotonic() + self.component.batch_seconds
        self._waiting += tuples
        while len(self._waiting) >= self.component.batch_size:
            self._process(self.component.batch_size)

    def finish_batch(self) -> None:
        self.idle()

    def needs_stop(self) -> bool:
        return True

    def terminate(self) -> None:
        self._terminated = True
        if not self._in_batch:
            super().terminate()

    def stop(self) -> None:
        """Processes the last batch, because nothing may replay its tuples."""
        self._in_batch = True
        try:
            with suppress(OSError):  # The worker may have closed the pipe.
                while self._waiting:
                    self._call(self.component.batch_size)
                self.channel.flush()
        finally:
            self._in_batch = False
            super().stop()

    def tick(self) -> None:
        self.idle()
        super().tick()

    def timeout(self) -> float | None:
        return max(self._due - monotonic(), 0) if self._waiting else None

    def idle(self) -> None:
        if self._waiting:
            self._process(len(self._waiting))

    def _process(self, count: int) -> None:
        self._in_batch = True
        try:
            self._call(count)
            self.channel.flush()
        finally:
            self._in_batch = False
        if self._terminated:
            super().terminate()

    def _call(self, count: int) -> None:
        batch = self._waiting[:count]
        del self._waiting[:count]
        self.current = Inputs(batch)
        try:
            call(self.component.process_batch, batch.copy())
        except Exception as error:
            self.caught(error)
            for tup in batch:
                self.fail(tup)
        self.current = Inputs()
        if self.component.auto_ack:
            for tup in batch:
                self.ack(tup)
