# SPDX-License-Identifier: Apache-2.0
"""The clock of a state with a time to live, and the deadlines at the end of its values. Times are in milliseconds."""

import struct
import time
from collections.abc import Mapping
from typing import Any, Optional, Protocol

from .errors import EncoderError, ProtocolError
from .session import Session, log

TTL = "gust.state.ttl.secs"
MAX_GAP = "gust.state.ttl.max.gap.secs"
_MAX_SECONDS = 10 * 365 * 24 * 60 * 60
_DEFAULT_MAX_GAP = 7 * 24 * 60 * 60
_SET_TTL, _ADVANCE = 11, 12
_ANY_VALUES, _WITH_DEADLINES = 1, 2
DEADLINE_SIZE = 4


class Clock(Protocol):
    """What a state needs of the module time. Tests can supply their own."""

    def time(self) -> float:
        """The time of day in seconds, which may jump. It only measures how long a state has not been open."""

    def monotonic(self) -> float:
        """The seconds since any fixed moment."""


class Expiry:
    """The clock of one open state."""

    def __init__(self, clock: Clock, ttl: int, values: int, now: int) -> None:
        self._clock, self._ttl, self._values = clock, ttl, values
        self._offset = now - int(clock.monotonic() * 1000)
        self._durable = now  # a time that the server is known to have recorded

    def _now(self) -> int:
        return int(self._clock.monotonic() * 1000) + self._offset

    def _reading(self) -> bytes:
        return struct.pack("<qq", self._now(), int(self._clock.time() * 1000))

    def announce(self) -> bytes:
        """The end of an open request: the format of the values and a reading of the clock."""
        return bytes([self._values]) + self._reading()

    def deadline(self) -> bytes:
        """The deadline of a value that is put now, rounded up to a second."""
        return min((self._now() + 999) // 1000 + self._ttl, 0xFFFFFFFF).to_bytes(DEADLINE_SIZE, "little")

    def unexpired(self, stored: Optional[bytes], session: Session) -> Optional[bytes]:
        """A stored value without its deadline, or None if it has expired.

        Before it hides an entry, it has the server record that the time has come, so that nothing can bring the entry back. That happens
        at most once a second.
        """
        if stored is None:
            return None
        if len(stored) < DEADLINE_SIZE:
            raise ProtocolError(f"{session}: a value of {len(stored)} bytes has no deadline")
        deadline = int.from_bytes(stored[-DEADLINE_SIZE:], "little") * 1000
        if deadline > self._durable:
            if deadline > self._now():
                return stored[:-DEADLINE_SIZE]
            self._durable = max(self._durable, session.call(_ADVANCE, self._reading()).number("q"))
        return None


def configured(conf: Mapping[str, Any], component: str) -> Any:
    """A component's time to live. The setting is either a number, or a map from components to numbers."""
    value = conf.get(TTL)
    return value.get(component) if isinstance(value, Mapping) else value


def _seconds(key: str, value: Any) -> int:
    if value is None:
        return 0
    if type(value) not in (int, float) or not 0 <= value <= _MAX_SECONDS or value != int(value):
        raise ValueError(f"{key} must be a whole number of seconds from 0 to {_MAX_SECONDS}, not {value!r}")
    return int(value)


def open_session(socket: str, definition: Any, wait: float, in_place: bool, ttl: Any, max_gap: Any, clock: Optional[Clock]) -> Session:
    """Opens a state, after giving it the configured time to live or removing one that is no longer configured."""
    ttl, max_gap, clock = _seconds(TTL, ttl), _seconds(MAX_GAP, max_gap) or _DEFAULT_MAX_GAP, clock or time
    if not ttl:
        try:
            return Session(socket, definition, wait, in_place)
        except EncoderError as refusal:
            if TTL not in str(refusal):
                raise
    try:
        session = Session(socket, definition, wait, False, Expiry(clock, 0, _ANY_VALUES, 0))
    except ProtocolError as refusal:
        raise ProtocolError(f"the supervisor is too old for {TTL}: {refusal}") from None
    try:
        done = now = 0
        while not done:
            fields = session.call(_SET_TTL, struct.pack("<IIq", ttl, max_gap, int(clock.time() * 1000)))
            done, now, warning = fields.number("B"), fields.number("q"), fields.text()
            if warning:
                log.warning("%s: %s", session, warning)
    finally:
        session.close()
    return Session(socket, definition, wait, in_place, Expiry(clock, ttl, _WITH_DEADLINES, now) if ttl else None)
