# SPDX-License-Identifier: Apache-2.0
"""The task of a spout."""

from __future__ import annotations

from collections import deque
from time import monotonic
from typing import TYPE_CHECKING, Any

from ._channel import Channel, Item
from ._task import FLUSH_SECONDS, SYNC, Task, call

if TYPE_CHECKING:
    from ._components import Spout

# After a call of next_tuple() that took _SLOW_SECONDS, the spout is assumed to block, for _BLOCKING_SECONDS. It is then called once
# for each request, so that what it has emitted does not wait for the next call to return.
_SLOW_SECONDS = 0.02
_BLOCKING_SECONDS = 10


class SpoutTask(Task):
    """Executes the worker's commands. The worker sees serial numbers in place of the spout's message ids, which can be any object."""

    component: Spout

    def __init__(self, component: Spout, channel: Channel) -> None:
        super().__init__(component, channel)
        self.pending: dict[int, tuple[Any, Item | None]] = {}  # the message id, and the emit if it may be replayed
        self._replays: deque[Item] = deque()
        self._serial = 0
        self._emitted = 0
        self._blocking_until = 0.0

    def emit_tuple(self, stream: str, message_id: Any, values: tuple[Any, ...], task: int | None) -> None:
        replay = self.component.auto_replay
        if message_id is None and not replay:
            self.emit(stream, None, values, task)
        else:
            self._serial += 1
            item = self.emit(stream, self._serial, values, task)
            self.pending[self._serial] = message_id, item if replay else None
        self._emitted += 1

    def handle(self, messages: list[Any]) -> None:
        for message in messages:
            if isinstance(message, dict):
                message = [message["command"], 1 if message["command"] == "next" else message.get("id")]
            for command, argument in zip(message[::2], message[1::2]):
                try:
                    self._execute(command, argument)
                except Exception as error:
                    self.on_exception(error)
            self.items.append(SYNC)

    def _execute(self, command: str, argument: Any) -> None:
        if command == "next":
            self._next(argument)
        elif command == "activate":
            call(self.component.activate)
        elif command == "deactivate":
            call(self.component.deactivate)
        elif argument in self.pending:
            message_id, item = self.pending[argument]
            if command == "fail" and item is not None:
                self._replays.append(item)
                return
            del self.pending[argument]
            if message_id is not None:
                call(self.component.ack if command == "ack" else self.component.fail, message_id)

    def _next(self, limit: int) -> None:
        """Asks the spout for tuples until it has none, has emitted the limit or has taken a millisecond."""
        if self._replays:
            self.items.extend([self._replays.popleft() for _ in range(min(limit, len(self._replays)))])
            return
        began = monotonic()
        enough = self._emitted + (1 if began < self._blocking_until else limit)
        while True:
            before = self._emitted
            call(self.component.next_tuple)
            now = monotonic()
            if self._emitted == before or self._emitted >= enough or now - began >= FLUSH_SECONDS:
                break
        if now - began >= _SLOW_SECONDS:
            self._blocking_until = now + _BLOCKING_SECONDS
