# SPDX-License-Identifier: Apache-2.0
"""The classes that spouts and bolts extend."""

from __future__ import annotations

import inspect
import logging
import sys
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable
from typing import Any, NoReturn

import gust_state

from . import _process
from ._bolt_task import BaseBoltTask, BatchTask, BoltTask, ids_of
from ._channel import Channel
from ._context import Context
from ._spout_task import SpoutTask
from ._state import Encoding, State
from ._stateful_task import StatefulTask
from ._task import Task
from ._tuple import Tuple

_CALLBACKS = ("setup", "close", "process", "process_batch", "tick", "next_tuple", "ack", "fail", "activate", "deactivate")


class Component(ABC):
    """What spouts and bolts have in common. The attributes conf, context and log are available from setup() on."""

    conf: dict[str, Any]
    """The topology's configuration, with the component's own entries."""
    context: Context
    """The task's place in the topology."""
    log: logging.Logger
    """A logger that is named after the component. All loggers write to the worker's log."""
    java_metrics: Collection[str] = ()
    """The metrics that a Java class has registered for this component. Any other would end a Java worker, and is dropped there."""

    _gust: Task

    def setup(self) -> None:  # noqa: B027
        """Called once, before anything else. An exception ends the process, and the worker starts it again."""

    def close(self) -> None:  # noqa: B027
        """Called when the worker stops the component, but not if the process is killed."""

    def metric(self, name: str, value: Any = 1) -> None:
        """Records a value. A Go worker sums integers, averages floats, and keeps the last of any other values."""
        self._gust.metric(name, value)

    def report(self, error: BaseException | str) -> None:
        """Shows an error as the component's error in the web UI and in gust topology."""
        self._gust.report(error)

    def flush(self) -> None:
        """Sends the queued output now. It is otherwise sent soon after the current call has returned."""
        self._gust.channel.flush()

    def run(self) -> NoReturn:
        """Serves the worker that started this process, and then exits."""
        sys.exit(_process.run(lambda: self))

    def _attach(self, channel: Channel, conf: dict[str, Any], context: Context) -> Task:
        self._check_callbacks()
        self.conf, self.context, self.log = conf, context, logging.getLogger(context.component)
        self._gust = self._create_task(channel)
        return self._gust

    def _check_callbacks(self) -> None:
        """Refuses methods that return without running their body, for which tuples would be acked unprocessed."""
        own = [base for base in type(self).__mro__ if base.__module__ == __name__]
        for name in _CALLBACKS:
            if not any(name in vars(base) for base in own):
                continue
            method, title = getattr(self, name), f"{type(self).__name__}.{name}"
            if inspect.iscoroutinefunction(method) or inspect.isasyncgenfunction(method):
                raise TypeError(f"{title} is async, and would never be awaited; make it an ordinary method that calls asyncio.run()")
            if inspect.isgeneratorfunction(method):
                raise TypeError(f"{title} uses yield, so its body would never run; call self.emit() instead")

    def _has_close(self) -> bool:
        return type(self).close is not Component.close

    @abstractmethod
    def _create_task(self, channel: Channel) -> Task: ...


class Spout(Component):
    """A source of tuples. An exception from one of its methods is reported, and the spout continues."""

    auto_replay: bool = False
    """If true, every tuple is tracked, and one that fails is emitted again in place of a call of fail()."""

    _gust: SpoutTask

    @abstractmethod
    def next_tuple(self) -> None:
        """Emits the next tuples, or returns at once if there are none."""

    def ack(self, id: Any, /) -> None:
        """Called when the tuple with this id has been processed completely."""

    def fail(self, id: Any, /) -> None:
        """Called when the tuple with this id has failed or timed out."""

    def activate(self) -> None:
        """Called when the topology is activated, which includes its start."""

    def deactivate(self) -> None:
        """Called when the topology is deactivated."""

    def emit(self, *values: Any, id: Any = None, stream: str = "default", task: int | None = None) -> None:
        """Emits a tuple, with one argument for each field.

        With an id, which may be any object, ack() or fail() is called later. task names the receiver on a direct stream.
        """
        self._gust.emit_tuple(stream, id, values, task)

    def _create_task(self, channel: Channel) -> Task:
        return SpoutTask(self, channel)


class BaseBolt(Component):
    """What all bolts have in common."""

    auto_ack: bool = True
    """If false, the bolt must ack or fail each tuple itself, and may keep it for later."""

    _gust: BaseBoltTask

    def tick(self) -> None:
        """Called every topology.tick.tuple.freq.secs seconds, if that is set."""

    def emit(self, *values: Any, stream: str = "default", anchors: Tuple | Iterable[Tuple] | None = None, task: int | None = None) -> None:
        """Emits a tuple, with one argument for each field.

        By default it is anchored on the input of the current call, unless that has been acked or failed. Pass anchors=[] for no anchor.
        task names the receiver on a direct stream.
        """
        own = self._gust
        own.emit(stream, own.current._ids if anchors is None else ids_of(anchors), values, task)

    def ack(self, tup: Tuple) -> None:
        """Acks a tuple, unless it has already been acked or failed."""
        self._gust.ack(tup)

    def fail(self, tup: Tuple) -> None:
        """Fails a tuple, unless it has already been acked or failed."""
        self._gust.fail(tup)


class Bolt(BaseBolt):
    """Processes one tuple at a time."""

    @abstractmethod
    def process(self, tup: Tuple, /) -> None:
        """Processes a tuple, which is acked on return. An exception is reported and fails the tuple, and the bolt continues."""

    def _create_task(self, channel: Channel) -> Task:
        return BoltTask(self, channel)


class BatchBolt(BaseBolt):
    """Processes many tuples at a time, for example to write them to a database in one request."""

    batch_size: int = 1000
    """The largest number of tuples in a batch."""
    batch_seconds: float = 0.1
    """How long a tuple waits for its batch to fill. A tick also ends a batch."""

    @abstractmethod
    def process_batch(self, tuples: list[Tuple], /) -> None:
        """Processes tuples, which are acked on return. An exception is reported and fails all of them, and the bolt continues."""

    def _create_task(self, channel: Channel) -> Task:
        return BatchTask(self, channel)


class StatefulBolt(Bolt):
    """A bolt with keyed state, which survives restarts and moves. A tuple is acked only after its changes have been committed.

    If process() raises an exception or fails its tuple, the changes that the call has made are undone.
    """

    state: State
    """The task's state, which is available from setup() on."""
    commit_seconds: float = 0.1
    """How long changes are collected, at most, before they are committed."""
    encoding: Encoding = gust_state.JSON()
    """How keys and values are stored."""

    def _create_task(self, channel: Channel) -> Task:
        return StatefulTask(self, channel)
