# SPDX-License-Identifier: Apache-2.0
"""The state of one task."""

import logging
import os
import struct
import sys
import time
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Optional

from . import arena, expiry, wire
from .background import BackgroundCommit
from .encoding import JSON
from .errors import AwayError, ProtocolError, StateError, TooLargeError
from .xxh64 import xxh64

MAX_KEY = 32 << 10
MAX_VALUE = 64 << 20
_PAGE = 1 << 20  # bytes of entries that an iteration asks for at a time
_MAX_KEYS = 4096  # of one request
_NONE = object()


@dataclass(frozen=True)
class Definition:
    """Whose state it is, and what must stay the same from one opening to the next."""

    topology: str
    owner: str
    component: str
    task: int  # which of the component's, from 0 on
    tasks: int  # of the component
    encoder: str
    shards: int = 32


class State:
    """A task's keyed state. It is used by one thread; a newer opening of the same state, in whatever process, ends this one's right to write.

    Changes collect here. They are safe when prepare or commit has returned, and seen by get and items at once. What is not committed when
    the process ends is lost, but for what is prepared: the next opening has that.
    """

    def __init__(self, socket, definition, encoding, wait=20.0, in_place=None, ttl=None, max_gap=None, clock=None):
        self._encoding = encoding
        self._dirty = {}
        self._prepared = None  # the changes under _txid
        self._txid = None
        self._asks_many = True  # until the server turns out not to know that request
        self._committed = []  # (commit number, changes) that the table may not show yet, oldest first
        self._session = expiry.open_session(socket, definition, wait, arena.suits() if in_place is None else in_place, ttl, max_gap, clock)
        self._expiry = self._session.expiry
        self._in_flight: Optional[BackgroundCommit] = None
        self._background = self._session.for_another_thread()
        try:
            self._settle(wait)
        except BaseException:
            self._session.close()
            raise
        if self._session.prepared is not None:
            self._txid, self._prepared = self._session.prepared

    def _settle(self, wait):
        """Waits until the table shows what the session before committed."""
        deadline = time.monotonic() + wait
        commit = self._session.commit
        while self._session.reader is not None:
            try:
                if self._session.reader.applied() >= commit:
                    return
            except arena.Retired:
                self._session.again()
            if time.monotonic() > deadline:
                raise AwayError("%s: commit %d did not come into the table within %.0f s" % (self._session, commit, wait))
            time.sleep(0.001)

    def get(self, key, default=None):
        """The value of key, or default."""
        found = self._get(self._encoding.key(key))
        if self._expiry:
            found = self._expiry.unexpired(found, self._session)
        return default if found is None else self._encoding.load_value(found)

    def get_many(self, keys: Iterable[Any], default: Any = None) -> list[Any]:
        """The values of keys, in their order. They are read in one request, which for more than about 16 keys is quicker than get.

        While there are uncommitted changes, the keys are read singly.
        """
        load = self._encoding.load_value
        return [default if value is None else load(value) for value in self.get_encoded(list(map(self._encoding.key, keys)))]

    def get_encoded(self, encoded: list[bytes]) -> list[Optional[bytes]]:
        """Like get_many, but the keys are already encoded, and the values are not decoded."""
        found = []
        if self._asks_many and not self._dirty and not self._prepared and max(map(len, encoded), default=0) <= MAX_KEY:
            try:
                while len(found) < len(encoded):
                    found += self._ask_many(encoded[len(found) : len(found) + _MAX_KEYS])
            except ProtocolError:
                self._asks_many = False
            if self._in_flight:
                found = list(map(self._in_flight.changes.get, encoded, found))
        found += map(self._get, encoded[len(found) :])
        if self._expiry:
            found = [self._expiry.unexpired(value, self._session) for value in found]
        return found

    def _ask_many(self, keys: list[bytes]) -> list[Any]:
        """The committed values of the first keys, at least of one."""
        lengths = struct.pack("<%dH" % len(keys), *map(len, keys))
        fields = self._session.call(wire.GET_MANY, wire.sized(lengths) + wire.sized(b"".join(keys)))
        found, offsets, values = fields.bytes(), fields.bytes(), fields.bytes()
        if not 0 < len(found) <= len(keys) or len(offsets) != 4 * len(found):
            raise ProtocolError("the state server answers for %d of %d keys" % (len(found), len(keys)))
        ends = struct.unpack("<%dI" % len(found), offsets)
        return [values[start:end] if there else None for there, start, end in zip(found, (0, *ends), ends)]

    def put(self, key, value):
        """Sets key to value. Both are encoded here and now: a later change of a list that was put needs a put of its own."""
        key, value = self._encoding.key(key), self._encoding.value(value)
        if self._expiry:
            value += self._expiry.deadline()
        if len(key) > MAX_KEY or len(value) > MAX_VALUE:
            raise TooLargeError(
                "%s: key of %d and value of %d bytes; at most %d and %d" % (self._session, len(key), len(value), MAX_KEY, MAX_VALUE)
            )
        self._dirty[key] = value

    def update_encoded(self, changes: Mapping[bytes, Optional[bytes]]) -> None:
        """Sets keys to values that are both already encoded, and removes the keys whose value is None. After an error, nothing has changed."""
        if self._expiry:
            deadline = self._expiry.deadline()
            changes = {key: None if value is None else value + deadline for key, value in changes.items()}
        key_size, value_size = max(map(len, changes), default=0), max(map(len, filter(None, changes.values())), default=0)
        if key_size > MAX_KEY or value_size > MAX_VALUE:
            raise TooLargeError(
                "%s: keys of up to %d and values of up to %d bytes; at most %d and %d" % (self._session, key_size, value_size, MAX_KEY, MAX_VALUE)
            )
        self._dirty.update(changes)

    def delete(self, key):
        """Removes key, if it is there."""
        key = self._encoding.key(key)
        if len(key) <= MAX_KEY:  # a longer one is not there
            self._dirty[key] = None

    def items(self):
        """Every key with its value, in no useful order. No changes while it runs."""
        for key, value in self._items():
            if self._expiry and (value := self._expiry.unexpired(value, self._session)) is None:
                continue
            yield self._encoding.load_key(key), self._encoding.load_value(value)

    def prepare(self, txid):
        """Makes the changes safe under a number, not yet for good, with what was prepared before."""
        self._end_commit(wait=True)
        changes = {**(self._prepared or {}), **self._dirty}
        self._session.call(wire.PREPARE, struct.pack("<q", txid) + wire.sized(wire.batch(changes)))
        self._prepared, self._txid, self._dirty = changes, txid, {}

    def commit(self, txid=None):
        """Without a number: makes the changes safe, for good. With one: makes what was prepared under it for good."""
        self._end_commit(wait=True)
        if txid is None:
            number = self._session.call(wire.WRITE, wire.sized(wire.batch(self._dirty))).number("Q")
            self._keep(number, self._dirty)
            self._dirty = {}
            return
        number = self._session.call(wire.COMMIT, struct.pack("<q", txid)).number("Q")
        if self._prepared is not None and self._txid == txid:
            self._keep(number, self._prepared)
            self._prepared = None

    def _begin_commit(self) -> None:
        """Like commit without a number, but the changes are safe only when _end_commit has returned True. They can be read meanwhile."""
        self._end_commit(wait=True)
        request = wire.sized(wire.batch(self._dirty))
        self._in_flight = BackgroundCommit(self._dirty, lambda: self._background.call(wire.WRITE, request).number("Q"))
        self._dirty = {}

    def _end_commit(self, *, wait: bool) -> bool:
        """Reports whether no commit is in flight any more. If one has failed, this and every later commit raise its error."""
        if self._in_flight:
            number = self._in_flight.number(wait=wait)
            if number is None:
                return False
            self._keep(number, self._in_flight.changes)
            self._in_flight = None
        return True

    def rollback(self):
        """Drops what is prepared and what is not yet prepared."""
        self._end_commit(wait=True)
        self._session.call(wire.ROLLBACK, b"")
        self._dirty, self._prepared = {}, None

    def close(self):
        """Ends the session. What was not committed is dropped, but for what is prepared."""
        self._session.close()
        if not self._in_flight:  # Otherwise its thread may still use the connection.
            self._background.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def _keep(self, number, changes):
        """Remembers changes until the table has them. The server itself has them at once."""
        try:
            self._forget()  # here too: a bolt may never read
        except arena.Retired:
            pass  # the next read opens anew
        if changes and self._session.reader is not None:
            self._committed.append((number, changes))

    def _get(self, key):
        value = self._dirty.get(key, _NONE)
        if value is not _NONE:
            return value
        if self._prepared:
            value = self._prepared.get(key, _NONE)
            if value is not _NONE:
                return value
        if self._in_flight and key in self._in_flight.changes:
            return self._in_flight.changes[key]
        while self._session.reader is not None:
            try:
                self._forget()
                for _, changes in reversed(self._committed):
                    value = changes.get(key, _NONE)
                    if value is not _NONE:
                        return value
                return self._session.reader.get(key, xxh64(key))
            except arena.Retired:
                self._session.again()
            except arena.Busy:
                break
        fields = self._session.call(wire.GET, wire.sized(key))
        found = fields.number("B")
        value = fields.bytes()
        return value if found else None

    def _forget(self):
        """Drops the changes that the table has by now."""
        if not self._committed:
            return
        if self._session.reader is None:
            self._committed = []
            return
        applied = self._session.reader.applied()
        while self._committed and self._committed[0][0] <= applied:
            del self._committed[0]

    def _items(self):
        self._end_commit(wait=True)
        over = {**(self._prepared or {}), **self._dirty}  # the server's answers have all that is committed
        cursor = 0
        while True:
            fields = self._session.call(wire.ITERATE, struct.pack("<QI", cursor, _PAGE))
            cursor = fields.number("Q")
            for _ in range(fields.number("I")):
                key = fields.bytes()
                value = fields.bytes()
                if key not in over:
                    yield key, value
            if cursor == 0:
                break
        for key, value in over.items():
            if value is not None:
                yield key, value


def open_state(topology, owner, component, task, tasks, encoding=None, socket=None, shards=32, wait=20.0, in_place=None, ttl=None, max_gap=None, clock=None):
    """Opens the state of a task: which of the component's it is, from 0 on. socket is the server's, else that of GUST_STATE_SOCKET; calls give up after wait seconds without an answer or progress.

    ttl and max_gap are the settings gust.state.ttl.secs and gust.state.ttl.max.gap.secs. clock replaces the module time for them, in tests.
    """
    socket = socket or os.environ.get("GUST_STATE_SOCKET")
    if not socket:
        raise StateError("GUST_STATE_SOCKET is not set: this process is no child of a gust worker, or its supervisor keeps no state")
    encoding = encoding or JSON()
    return State(socket, Definition(topology, owner, component, task, tasks, encoding.name, shards), encoding, wait, in_place, ttl, max_gap, clock)


def _patience(conf):
    """Two thirds of the shortest time after which Storm gives up what waits: a tuple, or a child that does not answer."""
    child = conf.get("topology.subprocess.timeout.secs") or conf.get("supervisor.worker.timeout.secs") or 30
    return min(conf.get("topology.message.timeout.secs") or 30, child) * 2 / 3


class _StormLog(logging.Handler):
    """Sends this package's log to the worker through storm.py. The worker then sees that a child which waits for its state is alive."""

    def emit(self, record: logging.LogRecord) -> None:
        sys.modules["storm"].log(self.format(record))


def _log_through_storm() -> None:
    logger = logging.getLogger("gust_state")
    if hasattr(sys.modules.get("storm"), "sendMsgToParent") and not logger.handlers:
        logger.addHandler(_StormLog())


def for_bolt(storm_conf, context, encoding=None, **options):
    """Opens the state of the bolt that got this conf and this context in its handshake, as initialize of storm.py and pystorm has them."""
    _log_through_storm()
    components = context["task->component"]
    component = context.get("componentid") or components[str(context["taskid"])]
    tasks = sorted(int(task) for task, of in components.items() if of == component)
    options.setdefault("wait", _patience(storm_conf))
    options.setdefault("ttl", expiry.configured(storm_conf, component))
    options.setdefault("max_gap", storm_conf.get(expiry.MAX_GAP))
    options.setdefault("shards", int(storm_conf.get("gust.state.shards") or 32))
    return open_state(
        storm_conf["topology.name"],
        storm_conf.get("topology.submitter.user") or "",
        component,
        tasks.index(context["taskid"]),
        len(tasks),
        encoding,
        **options,
    )
