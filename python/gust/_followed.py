# SPDX-License-Identifier: Apache-2.0
"""Follows the mutable values that a bolt has read or assigned, so that its changes in place are stored.

The values that a call has used are compared with their bytes when it ends, so a bad value fails only its tuple. All values are compared
at a commit, after which only those stay that the bolt still refers to.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from . import _objects

if TYPE_CHECKING:
    from ._state import Encoding

# A call that uses more values than this, as in an iteration, has them released on the way.
_MAX_USED = 4096


class _Entry:
    __slots__ = ("data", "is_new", "saved", "saved_data", "value")

    def __init__(self, value: Any, data: bytes) -> None:
        self.value = value
        self.data = data  # the value's bytes when it was last read or written
        self.is_new = True  # whether the current call has read or assigned it first
        # What an undo restores. A value that cannot be restored in place is saved as bytes.
        self.saved: _objects.Contents | bytes = b""
        self.saved_data = data


class Followed:
    """The followed values of one state, by their encoded keys."""

    def __init__(self, encoding: Encoding, read: Callable[[bytes], bytes | None], write: Callable[[bytes, bytes], None]) -> None:
        self._encoding, self._read, self._write = encoding, read, write
        self.entries: dict[bytes, _Entry] = {}
        # The keys that the current call has used, each with the entry that an undo brings back.
        self.used: dict[bytes, _Entry | None] = {}
        # Values whose assignment was undone, each with what is stored instead. If the bolt goes on changing one, it is stored after all.
        self._undone: dict[bytes, tuple[_Entry, bytes | None]] = {}
        self._max_used = _MAX_USED

    def load(self, key: bytes, data: bytes) -> Any:
        """Returns the value of a key whose stored bytes are given."""
        entry = self.entries.get(key)
        if entry is None:
            value = self._encoding.load_value(data)
            if type(value) in _objects.SCALARS:
                return value
            self._make_room()
            entry = self.entries[key] = _Entry(value, data)
        self._use(key)
        return entry.value

    def assigned(self, key: bytes, value: Any, data: bytes | None) -> None:
        """Notes that a value has been written, or that the key has been deleted."""
        self._use(key)
        entry = self.entries.pop(key, None)
        if data is not None and type(value) not in _objects.SCALARS:
            if entry is None or entry.value is not value:
                entry = _Entry(value, data)
            entry.data = data
            self.entries[key] = entry
        self._make_room()

    def settle(self, *, continues: bool = False) -> None:
        """Writes the changes of the current call, which can then no longer be undone."""
        keys = list(filter(self.entries.__contains__, self.used))
        for key in keys:
            self._compare(key)
        self.used.clear()
        self._max_used = _MAX_USED
        for key in keys:
            entry = self.entries[key]
            entry.saved, entry.is_new = b"", False
            if continues:
                self._use(key)

    def undo(self) -> None:
        """Restores the values that the current call has used, after its writes have been dropped."""
        dropped = {}
        for key, before in reversed(self.used.items()):
            now = self.entries.pop(key, None)
            # A value that the call has written, released and read again is not the one to go back to.
            if before is not None and before.saved_data == self._read(key):
                if not isinstance(before.saved, bytes):
                    _objects.restore(before.saved)
                    before.data, before.is_new = before.saved_data, False
                    self.entries[key] = before
                elif before.saved != before.saved_data:
                    self._write(key, before.saved)  # It has changes of earlier calls.
                before.saved = b""
            if now is not None and now is not self.entries.get(key):
                dropped[key] = now
        # A change to an object that is still in the state says nothing about a dropped value that shares it.
        stored = {part for key in self.used if dropped and key in self.entries for part in _objects.parts_of(self.entries[key].value)}
        for key, entry in dropped.items():
            if stored.isdisjoint(_objects.parts_of(entry.value)):
                entry.data = self._try_encode(entry.value)
                self._undone[key] = entry, self._read(key)
        self.used.clear()

    def flush(self) -> None:
        """Writes all changes, and releases the values that the bolt no longer refers to."""
        self.settle()
        if self._undone:
            self._review_undone()
        if self.entries:
            self._release(list(self.entries))

    def _review_undone(self) -> None:
        held = _objects.referenced([entry for entry, _ in self._undone.values()])
        for (key, (entry, stored)), is_held in zip(list(self._undone.items()), held):
            changed = self._try_encode(entry.value) != entry.data
            if changed and stored == self._read(key):
                entry.is_new = False
                self.entries[key] = entry
            if changed or not is_held:
                del self._undone[key]

    def _try_encode(self, value: Any) -> bytes:
        try:
            return self._encoding.value(value)
        except Exception:
            return b""  # That may be why its tuple has failed.

    def _use(self, key: bytes) -> None:
        if key not in self.used:
            entry = self.entries.get(key)
            if entry is not None:
                contents = _objects.save(entry.value)
                entry.saved = self._encoding.value(entry.value) if contents is None else contents
                entry.saved_data = entry.data
            self.used[key] = entry

    def _compare(self, key: bytes) -> None:
        entry = self.entries[key]
        data = self._encoding.value(entry.value)
        if data != entry.data:
            self._write(key, data)
            entry.data = data

    def _make_room(self) -> None:
        if len(self.used) > self._max_used:
            # An older value may have changes of earlier calls, which an undo of this call must not drop.
            entries = self.entries
            keys = [key for key, before in self.used.items() if key in entries and entries[key].is_new and before in (None, entries[key])]
            self._release(keys)
            self._max_used = 2 * len(self.used) + _MAX_USED

    def _release(self, keys: list[bytes]) -> None:
        for key, is_held in zip(keys, _objects.referenced([self.entries[key] for key in keys])):
            self._compare(key)
            if not is_held:
                del self.entries[key]
                self.used.pop(key, None)
