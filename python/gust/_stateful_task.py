# SPDX-License-Identifier: Apache-2.0
"""The task of a stateful bolt.

The invariant is that an ack leaves the process only after every change made before it has been committed. A commit has three steps:

1. The queued emits are sent, so that a crash of this process cannot keep the changes of a tuple and lose its emits.
2. The state server makes the changes durable.
3. The held acks are sent.

While there is input, step 2 runs in the background. Only one commit is in flight, and the acks that were held when it began wait for it.

A crash before step 2 has ended loses only changes of tuples that were not acked, and those are replayed. A crash between steps 2 and 3
replays tuples whose changes were kept, so they take effect twice. If the commit raises an error, its outcome may be unknown. The
process then fails the held tuples and exits, and its successor starts from what the server has.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from threading import Lock, get_ident
from time import monotonic
from typing import TYPE_CHECKING, Any

import gust_state
import gust_state.expiry

from ._bolt_task import BoltTask
from ._channel import Channel, Item, encode
from ._pace import MANY_ACKS, Pace
from ._state import Client, Encoded, State
from ._task import call
from ._tuple import Tuple

if TYPE_CHECKING:
    from ._components import StatefulBolt

# A bolt that has had no input for this long commits early, since the spouts may be waiting for its acks.
_IDLE_SECONDS = 0.002
# While other threads may ack changes to followed values, an idle bolt looks for their acks this often.
_POLL_SECONDS = 0.1
# The keys of this many tuples are read in one request. For fewer, reading each key from shared memory is quicker.
_MIN_PREFETCH = 16
_MAX_PREFETCH = 512


class StatefulTask(BoltTask):
    """Holds acks back until the state has been committed."""

    component: StatefulBolt

    def __init__(self, component: StatefulBolt, channel: Channel) -> None:
        super().__init__(component, channel)
        self.acks = []
        self._thread = get_ident()
        self._releasing = Lock()  # keeps another thread from holding an ack just after the held ones were released
        self._thread_acks: list[Item] = []  # from threads that may have changed a followed value; they wait for a whole commit
        self._acks_in_flight: list[Item] | None = None  # of the commit in the background, if there is one
        self._pace = Pace()
        self.open_client: Callable[[dict[str, Any], dict[str, Any], Encoded], Client] = gust_state.for_bolt
        self._has_work = False  # whether idle() has a commit to begin or to end
        self._key_positions: list[int] = []  # the values of a tuple that the bolt was last seen to use as keys

    def start(self) -> None:
        bolt = self.component
        self._client = self.open_client(bolt.conf, bolt.context.raw, Encoded(bolt.encoding.name))
        expires = bool(gust_state.expiry.configured(bolt.conf, bolt.context.component))
        self._state = bolt.state = State(self._client, bolt.encoding, expires)
        self.changes = self._state._changes
        self.used = self._state._followed.used
        if pending := bolt.conf.get("topology.max.spout.pending"):  # The spouts then have room for more input during the commit.
            self._pace.half_share = int(pending) // 2 // len(bolt.context.tasks(bolt.context.component))
        super().start()
        self._commit()

    def stop(self) -> None:
        with suppress(gust_state.StateError, OSError):  # The tuples of a failed commit are failed below, and the worker may be gone.
            self._end_commit(wait=True)
        uncommitted = (self._acks_in_flight or []) + self.acks + self._thread_acks
        self.items.extend([encode({"command": "fail", "id": held}) for held in uncommitted])
        self._acks_in_flight = None
        self._thread_acks.clear()
        self.acks.clear()
        try:
            super().stop()
        finally:
            self._client.close()

    def execute(self, tuples: list[Tuple]) -> None:
        for start in range(0, len(tuples), _MAX_PREFETCH):
            self._has_work = True
            part = tuples[start : start + _MAX_PREFETCH]
            if len(part) >= _MIN_PREFETCH:
                self._learn_keys(part.pop(0))
                for position in self._key_positions:
                    self._state._prefetch([tup.values[position] for tup in part if position < len(tup.values)])
            super().execute(part)
            # A commit drops what was prefetched, so this is the best time for one.
            self._commit_if_due()

    def _commit_if_due(self) -> None:
        is_free = self._end_commit(wait=False)
        if is_free and self._has_work and self._pace.is_due(monotonic(), len(self.acks), self.component.commit_seconds):
            self._begin_commit()

    def _learn_keys(self, tup: Tuple) -> None:
        """Processes a tuple, and notes which of its values the bolt has read as keys. A wrong guess costs only time."""
        values = tup.values.copy()
        misses: list[tuple[Any, bool]] = []
        self._state._misses = misses
        super().execute([tup])
        self._state._misses = None
        if misses:
            self._key_positions = [position for position, value in enumerate(values) if (value, True) in misses]

    def settle(self) -> None:
        self._state._followed.settle()

    def between_tuples(self) -> None:
        if self._acks_in_flight is not None and monotonic() - self._pace.began >= self.component.commit_seconds:
            self._end_commit(wait=True)  # This bounds what piles up behind a slow commit.
        self._commit_if_due()
        super().between_tuples()

    def tick(self) -> None:
        self.mark = len(self.changes)
        try:
            call(self.component.tick)
            self.settle()
        except Exception as error:
            self.caught(error)
        self._commit()
        self._has_work = False

    def timeout(self) -> float | None:
        if not self._has_work:
            expects_acks = self._thread_acks or (self._state._followed.entries and not self.component.auto_ack)
            return _POLL_SECONDS if expects_acks else None
        return 0 if len(self.acks) >= MANY_ACKS else _IDLE_SECONDS  # Enough tuples share the commit already.

    def idle(self) -> None:
        if self._has_work or self._thread_acks:
            self._commit()
        self._has_work = False

    def _before_commit(self) -> None:
        self._end_commit(wait=True)
        if self.component.state is not self._state:
            raise RuntimeError("self.state has been replaced, so nothing would be stored; use self.state.clear() or self.state.update()")
        with self._releasing:
            self.acks += self._thread_acks
            self._thread_acks.clear()
        self.channel.flush()
        self._pace.began = monotonic()

    def _begin_commit(self) -> None:
        """Commits in the background. It leaves _has_work set, so that idle() ends the commit if no more input comes."""
        self._before_commit()
        self._state._commit(self._client._begin_commit)
        with self._releasing:  # Only now, or stop() would send them after an error in the line above.
            self._acks_in_flight = self.acks.copy()
            self.acks.clear()
        self._state._forget()

    def _end_commit(self, *, wait: bool) -> bool:
        """Sends the acks of the commit in the background once it has ended, and reports whether none is in flight any more."""
        if self._acks_in_flight is not None and self._client._end_commit(wait=wait):
            self.items.extend(self._acks_in_flight)
            self._acks_in_flight = None
            self._pace.ended = monotonic()
            self.channel.flush()
        return self._acks_in_flight is None

    def _commit(self) -> None:
        self._before_commit()
        self._state._commit(self._client.commit)
        self._pace.ended = monotonic()
        self._release()  # The spouts can then send more while the changes are being freed.
        self._state._forget()
        self._release()  # Another thread may have held an ack meanwhile.

    def _release(self) -> None:
        with self._releasing:
            self.items.extend(self.acks)
            self.acks.clear()
        self.channel.flush()

    def caught(self, error: Exception) -> None:
        if isinstance(error, gust_state.StateError) and not isinstance(error, gust_state.TooLargeError):
            raise error  # the state is unusable, and the next tuple would fare no better
        self._undo()
        super().caught(error)

    def _undo(self) -> None:
        self._state._undo(self.mark)
        self.mark = len(self.changes)  # An undo may write the changes of earlier calls.

    def ack(self, tup: Tuple) -> None:
        if tup is self.current or get_ident() == self._thread:
            if self.used:
                self._state._followed.settle(continues=True)
            self.mark = len(self.changes)  # the ack may depend on the changes so far, so they must not be undone
        if get_ident() == self._thread:
            super().ack(tup)
            return
        ids, tup._ids = tup._ids, ()
        with self._releasing:  # without changes, no commit may follow that would release the ack
            is_uncommitted = self.changes or self._acks_in_flight is not None
            (self._thread_acks if self._state._followed.entries else self.acks if is_uncommitted else self.items).extend(ids)

    def fail(self, tup: Tuple) -> None:
        if tup is self.current and tup._ids:
            self._undo()
        super().fail(tup)
