# SPDX-License-Identifier: Apache-2.0
"""What the tasks of spouts and bolts share. A task holds all run-time data, so that it cannot collide with a component's attributes."""

from __future__ import annotations

import inspect
import logging
import sys
import time
import traceback
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from ._channel import MAX_ITEMS, Channel, Item, Link, emit_message, encode

if TYPE_CHECKING:
    from ._components import Component

# Output is sent when a call of the component returns and this many seconds have passed, or when there is no more input.
FLUSH_SECONDS = 0.001
SYNC = encode({"command": "sync"})

_IMMUTABLE = frozenset([str, int, float, bool, type(None)])
_REPORTS_PER_SECOND = 10

log = logging.getLogger("gust")


def describe(error: BaseException | str) -> str:
    """Returns the text of an error, which for an exception is its traceback."""
    if isinstance(error, BaseException):
        return "".join(traceback.format_exception(type(error), error, error.__traceback__))
    return str(error)


def check_ran(result: object) -> None:
    """Refuses the result of a callback whose body has not run, which a decorator can hide until the call."""
    if inspect.isgenerator(result):
        raise TypeError(f"{result.__qualname__} uses yield, so its body has not run; call self.emit() instead")
    if inspect.iscoroutine(result) or inspect.isasyncgen(result):
        if inspect.iscoroutine(result):
            result.close()
        raise TypeError(f"{result.__qualname__} is async, and was not awaited; call it with asyncio.run()")


def call(callback: Callable[..., object], *arguments: Any) -> None:
    """Calls one of the component's methods."""
    if (result := callback(*arguments)) is not None:
        check_ran(result)


class Task:
    """Drives one component with the worker's messages."""

    def __init__(self, component: Component, channel: Channel) -> None:
        self.component = component
        self.channel = channel
        self.items = channel.items
        self.on_exception: Callable[[Exception], None] = self.report
        declared: dict[str, list[str]] | None = component.context.raw.get("stream->outputfields")
        self._declared = declared
        self._streams = {name: (name, len(fields)) for name, fields in (declared or {}).items()}
        self._dropped_metrics: set[str] = set()
        self._report_second = 0
        self._reports = 0

    def start(self) -> None:
        call(self.component.setup)

    def stop(self) -> None:
        call(self.component.close)

    def needs_stop(self) -> bool:
        """Returns whether stop() has any effect."""
        return self.component._has_close()

    def terminate(self) -> None:
        """Handles the signal with which the worker ends the process."""
        sys.exit(0)

    def handle(self, messages: list[Any]) -> None:
        """Processes messages from the worker."""
        raise NotImplementedError

    def timeout(self) -> float | None:
        """Returns the seconds without input after which idle() is due, or None."""
        return None

    def idle(self) -> None:
        """Finishes the work that was waiting for more input."""

    def emit(self, stream: str, link: Link, values: tuple[Any, ...], task: int | None) -> Item:
        """Queues an emit and returns its item. Raises TypeError or ValueError for values that the stream cannot carry."""
        name, width = self._streams.get(stream) or ("", -1)
        item: Item = (name, link, values)
        if width != len(values) or task is not None:
            item = self._emit_as_json(stream, link, values, task)
        else:
            for value in values:
                if type(value) not in _IMMUTABLE:
                    item = self._emit_as_json(stream, link, values, task)
                    break
        items = self.items
        items.append(item)
        if len(items) >= MAX_ITEMS:
            self.channel.flush()
        return item

    def _emit_as_json(self, stream: str, link: Link, values: tuple[Any, ...], task: int | None) -> bytes:
        """Encodes at once, so that the caller gets any error and may go on to modify its lists and dicts."""
        if self._declared is not None:
            if stream not in self._declared:
                raise ValueError(f"the component declares no stream {stream!r}, only {sorted(self._declared)}")
            if len(values) != len(self._declared[stream]):
                raise ValueError(f"stream {stream!r} needs one argument for each field of {self._declared[stream]}, but got {len(values)}")
        message = emit_message(stream, link, values)
        if task is not None:
            message["task"] = task
        return encode(message)

    def metric(self, name: str, value: Any) -> None:
        if not isinstance(name, str) or not name:
            raise ValueError(f"the name of a metric must be a string that is not empty, not {name!r}")
        if self.channel.any_metric or name in self.component.java_metrics:
            self.items.append(encode({"command": "metrics", "name": name, "params": value}))
        elif name not in self._dropped_metrics:
            self._dropped_metrics.add(name)
            log.warning("dropping the metric %s: on a Java worker, register it in Java and list it in java_metrics", name)

    def report(self, error: BaseException | str) -> None:
        """Reports an error to the worker, unless there have been many in this second."""
        second = int(time.monotonic())
        if second != self._report_second:
            self._report_second, self._reports = second, 0
        self._reports += 1
        if self._reports <= _REPORTS_PER_SECOND:
            self.items.append(encode({"command": "error", "msg": describe(error)}))
        elif self._reports == _REPORTS_PER_SECOND + 1:
            log.warning("more than %d errors in one second; the others of this second are not reported", _REPORTS_PER_SECOND)
