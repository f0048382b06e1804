# SPDX-License-Identifier: Apache-2.0
"""Keyed state as a mapping. It collects changes so that they can be undone, and leaves storage to the client in gust_state."""

from __future__ import annotations

import logging
from collections.abc import Callable, ItemsView, Iterable, Iterator, Mapping, MutableMapping, ValuesView
from copy import deepcopy
from json.encoder import encode_basestring
from operator import itemgetter
from threading import get_ident
from typing import Any, Protocol

import gust_state
from gust_state.expiry import DEADLINE_SIZE
from gust_state.state import MAX_KEY, MAX_VALUE

from ._followed import Followed
from ._objects import SCALARS

_WRONG_THREAD = "self.state is only for the thread that calls the bolt; pass results to process() or tick(), for example through a queue"
_MIXED_KEYS = "self.state has keys of several number types, such as %r; unlike in a dict, 1, 1.0 and True are different keys"
_MAX_PREFETCHED_VALUE = 16 << 10  # bytes; hundreds of larger values would take too much memory


class Encoding(Protocol):
    """Converts keys and values to bytes and back. A state records the name, and cannot be opened with another."""

    name: str

    def key(self, key: Any, /) -> bytes: ...
    def value(self, value: Any, /) -> bytes: ...
    def load_key(self, data: bytes, /) -> Any: ...
    def load_value(self, data: bytes, /) -> Any: ...


class Encoded:
    """The client's encoding for keys and values that State has already encoded."""

    key = value = load_key = load_value = itemgetter(slice(None))  # the quickest function that returns bytes unchanged

    def __init__(self, name: str) -> None:
        self.name = name


class Client(Protocol):
    """The part of gust_state.State that this package uses."""

    def get(self, key: bytes) -> bytes | None: ...
    def get_encoded(self, keys: list[bytes], /) -> list[bytes | None]: ...
    def update_encoded(self, changes: Mapping[bytes, bytes | None], /) -> None: ...
    def items(self) -> Iterable[tuple[bytes, bytes]]: ...
    def commit(self) -> None: ...
    def _begin_commit(self) -> None: ...
    def _end_commit(self, *, wait: bool) -> bool: ...
    def close(self) -> None: ...


class State(MutableMapping[Any, Any]):
    """The keyed state of a task, which works like a dict.

    Changes to a list or dict that you have read or assigned are stored too. len() and iteration read the whole state. Any thread but
    the one that calls the bolt gets a RuntimeError.
    """

    def __init__(self, client: Client, encoding: Encoding, expires: bool = False) -> None:
        self._client = client
        self._encoding = encoding
        self._max_value = MAX_VALUE - DEADLINE_SIZE if expires else MAX_VALUE
        self._json = type(encoding) is gust_state.JSON
        self._encode_key: Callable[[Any], bytes] = self._json_key if self._json else encoding.key
        # The types of the keys so far that a dict could take for a key of another type, or None once that has been reported.
        self._whole_numbers: set[type] | None = set()
        self._truth_values: set[type] = set()
        self._encode = encoding.value
        self._thread = get_ident()
        self._followed = Followed(encoding, self._stored, self._write)
        # In both, None means that the key is absent. _known has the changes and what was prefetched since the last commit.
        self._changes: list[tuple[bytes, bytes | None]] = []
        self._known: dict[bytes, bytes | None] = {}
        # While this is a list, it collects the keys that had to be read singly, and whether each would be worth prefetching.
        self._misses: list[tuple[Any, bool]] | None = None

    def get(self, key: Any, default: Any = None) -> Any:
        encoded = self._encode_key(key)
        data = self._read(key, encoded)
        return default if data is None else self._followed.load(encoded, data)

    def add(self, key: Any, amount: Any = 1) -> Any:
        """Adds to the value of a key and returns the result. A missing key is set to the amount."""
        encoded = encode_basestring(key).encode() if self._json and type(key) is str else self._encode_key(key)
        data = self._known.get(encoded)
        if data and self._json and type(amount) is int and data.isdigit() and get_ident() == self._thread:  # counting, with few calls
            count = int(data) + amount
            self._known[encoded] = data = b"%d" % count
            self._changes.append((encoded, data))
            return count
        data = self._read(key, encoded)
        total = amount if data is None else self._followed.load(encoded, data) + amount
        self._assign(encoded, total, self._encode(total))
        return total

    def __getitem__(self, key: Any) -> Any:
        encoded = self._encode_key(key)
        data = self._read(key, encoded)
        if data is None:
            raise KeyError(key)
        return self._followed.load(encoded, data)

    def __setitem__(self, key: Any, value: Any) -> None:
        self._assign(self._encode_key(key), value, self._encode(value))

    def __delitem__(self, key: Any) -> None:
        encoded = self._encode_key(key)
        if self._read(key, encoded) is None:
            raise KeyError(key)
        self._assign(encoded, None, None)

    def __contains__(self, key: object) -> bool:
        return self._read(key, self._encode_key(key)) is not None

    def __iter__(self) -> Iterator[Any]:
        return (self._encoding.load_key(key) for key, _ in self._scan())

    def __len__(self) -> int:
        return sum(1 for _ in self._scan())

    def __bool__(self) -> bool:
        return any(True for _ in self._scan())

    def items(self) -> ItemsView[Any, Any]:
        return _Items(self)

    def values(self) -> ValuesView[Any]:
        return _Values(self)

    def clear(self) -> None:
        for key, _ in self._scan():
            self._assign(key, None, None)

    def copy(self) -> dict[Any, Any]:
        """Returns the entries as a dict, which shares the values with the state."""
        return dict(self.items())

    __copy__ = copy

    def __deepcopy__(self, memo: dict[int, Any]) -> dict[Any, Any]:
        return deepcopy(self.copy(), memo)

    def __or__(self, other: Mapping[Any, Any]) -> dict[Any, Any]:
        return {**self.copy(), **other}

    def __ror__(self, other: Mapping[Any, Any]) -> dict[Any, Any]:
        return {**other, **self.copy()}

    def __ior__(self, other: Mapping[Any, Any]) -> State:
        self.update(other)
        return self

    def _json_key(self, key: Any) -> bytes:
        kind = type(key)
        if kind is str:
            return encode_basestring(key).encode()
        if kind is int or kind is bool or (kind is float and key.is_integer()):
            self._note_number(key)
        return self._encoding.key(key)

    def _note_number(self, key: float) -> None:
        """Warns once of keys such as 1 and 1.0. Stored states have them as different keys, so they cannot become one."""
        if self._whole_numbers is None:
            return
        if type(key) is not bool:
            self._whole_numbers.add(type(key))
        if key in (0, 1):
            self._truth_values.add(type(key))
        if len(self._whole_numbers) > 1 or len(self._truth_values) > 1:
            self._whole_numbers = None
            logging.getLogger("gust").warning(_MIXED_KEYS, key)

    def _read(self, key: Any, encoded: bytes) -> bytes | None:
        if get_ident() != self._thread:
            raise RuntimeError(_WRONG_THREAD)
        if encoded in self._known:
            return self._known[encoded]
        data = self._client.get(encoded)
        if self._misses is not None:
            self._misses.append((key, data is None or len(data) <= _MAX_PREFETCHED_VALUE))
        return data

    def _stored(self, key: bytes) -> bytes | None:
        return self._known[key] if key in self._known else self._client.get(key)

    def _assign(self, key: bytes, value: Any, data: bytes | None) -> None:
        if get_ident() != self._thread:
            raise RuntimeError(_WRONG_THREAD)
        self._write(key, data)
        if type(value) not in SCALARS or key in self._followed.entries:
            self._followed.assigned(key, value, data)

    def _write(self, key: bytes, data: bytes | None) -> None:
        if len(key) > MAX_KEY or (data is not None and len(data) > self._max_value):
            sizes = f"a key of {len(key)} bytes with a value of {len(data or b'')} bytes"
            raise gust_state.TooLargeError(f"cannot store {sizes}; the limits are {MAX_KEY} and {self._max_value}")
        self._known[key] = data
        self._changes.append((key, data))

    def _scan(self) -> Iterator[tuple[bytes, bytes]]:
        """Yields the keys that existed at the start and still do, with their present values. The caller may change the state meanwhile."""
        if get_ident() != self._thread:
            raise RuntimeError(_WRONG_THREAD)
        changed = dict(self._changes)
        for key, data in self._client.items():
            if key not in changed and (present := self._known.get(key, data)) is not None:
                yield key, present
        for key, changed_data in changed.items():
            if changed_data is not None and (present := self._stored(key)) is not None:
                yield key, present

    def _prefetch(self, keys: list[Any]) -> None:
        try:
            encoded = set((self._json and _plain_strings(keys)) or map(self._encode_key, keys))
        except Exception:
            return  # the tuple with the bad key gets the error when it is processed
        unknown = list(encoded.difference(self._known))
        self._known.update(zip(unknown, self._client.get_encoded(unknown)))

    def _undo(self, mark: int) -> None:
        """Drops all but the first mark changes."""
        if len(self._changes) > mark:
            for key, _ in self._changes[mark:]:
                self._known.pop(key, None)
            del self._changes[mark:]
            self._known.update(self._changes)
        self._followed.undo()

    def _commit(self, commit: Callable[[], None]) -> None:
        """Hands the changes to the client, and calls one of its ways to commit them. _forget must follow."""
        self._followed.flush()
        if self._changes:
            self._client.update_encoded(dict(self._changes))
            commit()

    def _forget(self) -> None:
        """Drops the committed changes and what was prefetched."""
        self._changes.clear()
        self._known.clear()


def _plain_strings(keys: list[Any]) -> list[bytes]:
    """Returns the JSON of all keys at once if they are strings that need no escapes, and otherwise nothing."""
    try:
        text = "".join(keys)
    except TypeError:
        return []
    if not keys or len(encode_basestring(text)) != len(text) + 2:
        return []
    return ('"' + '"\0"'.join(keys) + '"').encode().split(b"\0")


class _Items(ItemsView[Any, Any]):
    """Iterates with one scan, where ItemsView would look up each key again."""

    _mapping: State

    def __iter__(self) -> Iterator[tuple[Any, Any]]:
        state = self._mapping
        return ((state._encoding.load_key(key), state._followed.load(key, data)) for key, data in state._scan())


class _Values(ValuesView[Any]):
    _mapping: State

    def __iter__(self) -> Iterator[Any]:
        return (self._mapping._followed.load(key, data) for key, data in self._mapping._scan())
