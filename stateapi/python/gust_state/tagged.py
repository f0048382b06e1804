# SPDX-License-Identifier: Apache-2.0
"""The closed list of the types that a value may hold, and their forms in JSON, such as {"$set": [1, 2]} for a set.

A value that has such tags is stored after a space. Other values never begin with one, so their keys are never taken for tags.
Stored dicts may have any key that is not among the readers. Further types therefore get no tag, but the form {"$dict": NAME, "of": PARTS}.
"""

from __future__ import annotations

import builtins
import sys
from array import array
from collections import ChainMap, Counter, OrderedDict, UserDict, UserList, UserString, defaultdict, deque
from collections.abc import Callable, Mapping
from functools import reduce
from types import MappingProxyType, SimpleNamespace
from typing import Any

PREFIX = b" "

_SCALARS = frozenset([str, int, float, bool, type(None)])
_STRINGS = frozenset([str])
_FROZENDICT = getattr(builtins, "frozendict", None)


def _pairs(value: Mapping[Any, Any]) -> list[list[Any]]:
    return [[tag(key), tag(item)] for key, item in value.items()]


def _items(value: Any) -> list[Any]:
    return list(map(tag, value))


def _members(value: Any) -> list[Any]:
    return sorted(map(tag, value), key=repr)  # An unchanged set must have unchanged bytes.


def _factory_name(value: defaultdict[Any, Any]) -> str | None:
    factory = value.default_factory
    if factory is not None and factory not in _FACTORIES.values():
        raise TypeError(
            f"the state cannot store a defaultdict with the factory {factory!r}; use a type such as int or list, or dict.setdefault"
        )
    return factory and factory.__name__


def _class_named(module: str, name: str) -> Any:
    """Imports nothing, so that stored data cannot run code."""
    found: Any = reduce(lambda outer, part: getattr(outer, part, None), name.split("."), sys.modules.get(module))
    return found if isinstance(found, type) and issubclass(found, tuple) and hasattr(found, "_fields") else None


def _read_namedtuple(parts: list[Any]) -> Any:
    module, name, fields = parts
    kind = _class_named(module, name)
    if kind is None:
        raise TypeError(f"the state has an instance of the named tuple {module}.{name}, which the bolt does not define or import")
    return kind(**dict(fields))


def _read_frozendict(pairs: list[Any]) -> Any:
    if _FROZENDICT is None:
        raise TypeError("the state has a frozendict, which needs Python 3.15")
    return _FROZENDICT(pairs)


# Each type has what takes it apart, and what puts it together.
_Form = tuple[Callable[[Any], Any], Callable[[Any], Any]]
_TAGGED: dict[Any, _Form] = {
    tuple: (_items, tuple),
    set: (_members, set),
    frozenset: (_members, frozenset),
    bytes: (bytes.hex, bytes.fromhex),
    dict: (_pairs, dict),
    OrderedDict: (_pairs, OrderedDict),
    Counter: (_pairs, lambda pairs: Counter(dict(pairs))),
    defaultdict: (
        lambda value: [_factory_name(value), _pairs(value)],
        lambda parts: defaultdict(parts[0] and _FACTORIES[parts[0]], parts[1]),
    ),
    deque: (lambda value: [value.maxlen, _items(value)], lambda parts: deque(parts[1], parts[0])),
}
_FURTHER: dict[Any, _Form] = {
    bytearray: (bytearray.hex, bytearray.fromhex),
    range: (lambda value: [value.start, value.stop, value.step], lambda parts: range(*parts)),
    array: (lambda value: [value.typecode, value.tolist()], lambda parts: array(*parts)),
    ChainMap: (lambda value: _items(value.maps), lambda maps: ChainMap(*maps)),
    UserDict: (_pairs, UserDict),
    UserList: (_items, UserList),
    UserString: (str, UserString),
    SimpleNamespace: (lambda value: _pairs(vars(value)), lambda pairs: SimpleNamespace(**dict(pairs))),
    MappingProxyType: (_pairs, lambda pairs: MappingProxyType(dict(pairs))),
    **({_FROZENDICT: (_pairs, _read_frozendict)} if _FROZENDICT else {}),
}
_FACTORIES: dict[str, Any] = {kind.__name__: kind for kind in (int, float, str, bool, list, *_TAGGED, *_FURTHER)}
_READERS = {"$" + kind.__name__: read for kind, (_, read) in _TAGGED.items()}
_FURTHER_READERS = {kind.__name__: read for kind, (_, read) in _FURTHER.items()} | {
    "namedtuple": _read_namedtuple,
    "frozendict": _read_frozendict,
}


def _refusal(value: Any, what: str, kinds: str) -> TypeError:
    kind = type(value)
    return TypeError(f"the state cannot store an instance of {kind.__module__}.{kind.__qualname__} in a {what}; convert it to {kinds}")


def check_key(key: Any) -> None:
    """Refuses a key that JSON would turn into another. A list counts as the tuple of its items."""
    if type(key) in (tuple, list):
        for part in key:
            check_key(part)
    elif type(key) is dict and _STRINGS.issuperset(map(type, key)):
        check_key(list(key.values()))
    elif type(key) not in _SCALARS:
        raise _refusal(key, "key", "a str, a number or a plain tuple")


def is_plain(value: Any) -> bool:
    """Reports whether JSON alone gives the value back."""
    if type(value) is dict:
        if not _STRINGS.issuperset(map(type, value)):
            return False
        value = value.values()
    elif type(value) is not list:
        return type(value) in _SCALARS
    return _SCALARS.issuperset(map(type, value)) or all(map(is_plain, value))


def tag(value: Any) -> Any:
    """Returns the value with tags, or refuses it."""
    kind = type(value)
    if kind in _SCALARS:
        return value
    if kind is list:
        return _items(value)
    if kind is dict and all(type(key) is str and key not in _READERS for key in value):
        return {key: tag(item) for key, item in value.items()}
    if kind in _TAGGED:
        return {"$" + kind.__name__: _TAGGED[kind][0](value)}
    if kind in _FURTHER:
        return {"$dict": kind.__name__, "of": _FURTHER[kind][0](value)}
    if _class_named(kind.__module__, kind.__qualname__) is kind and not getattr(value, "__dict__", None):
        return {"$dict": "namedtuple", "of": [kind.__module__, kind.__qualname__, _pairs(value._asdict())]}
    raise _refusal(value, "value", "one of Python's own containers, a str or a number")


def untag(decoded: dict[str, Any]) -> Any:
    """The object_hook that reverses tag()."""
    name = next(iter(decoded), "")
    if name not in _READERS:
        return decoded
    return _FURTHER_READERS[decoded[name]](decoded["of"]) if "of" in decoded else _READERS[name](decoded[name])
