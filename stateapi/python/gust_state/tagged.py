# SPDX-License-Identifier: Apache-2.0
"""Represents in JSON the containers that JSON lacks, such as a set as {"$set": [1, 2]}.

A value that has such tags is stored after a space. Other values never begin with one, so their keys are never taken for tags.
"""

from __future__ import annotations

from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable
from typing import Any

PREFIX = b" "

_SCALARS = frozenset([str, int, float, bool, type(None)])
_STRINGS = frozenset([str])
_FACTORIES = {kind.__name__: kind for kind in (int, float, str, bool, list, dict, set, deque, Counter)}
_READERS: dict[str, Callable[[Any], Any]] = {
    "$tuple": tuple,
    "$set": set,
    "$frozenset": frozenset,
    "$bytes": bytes.fromhex,
    "$dict": dict,
    "$OrderedDict": OrderedDict,
    "$Counter": lambda pairs: Counter(dict(pairs)),
    "$defaultdict": lambda parts: defaultdict(_FACTORIES[parts[0]], parts[1]),
    "$deque": lambda parts: deque(parts[1], parts[0]),
}


def is_plain(value: Any) -> bool:
    """Reports whether JSON alone gives the value back."""
    if type(value) is dict:
        if not _STRINGS.issuperset(map(type, value)):
            return False
        value = value.values()
    elif type(value) is not list:
        return value is None or isinstance(value, (str, int, float))
    return _SCALARS.issuperset(map(type, value)) or all(map(is_plain, value))


def tag(value: Any) -> Any:
    """Returns the value with tags. What it does not know is left for the JSON encoder to refuse."""
    if type(value) in _SCALARS:
        return value
    if isinstance(value, dict):
        return _tag_dict(value)
    if isinstance(value, list):
        return list(map(tag, value))
    if isinstance(value, tuple):
        return {"$tuple": list(map(tag, value))}
    if isinstance(value, (set, frozenset)):  # It is sorted so that an unchanged set has unchanged bytes.
        return {"$set" if isinstance(value, set) else "$frozenset": sorted(map(tag, value), key=repr)}
    if isinstance(value, deque):
        return {"$deque": [value.maxlen, list(map(tag, value))]}
    return {"$bytes": value.hex()} if isinstance(value, bytes) else value


def _tag_dict(value: dict[Any, Any]) -> Any:
    pairs = [[tag(key), tag(item)] for key, item in value.items()]
    if isinstance(value, (Counter, OrderedDict)):
        return {"$Counter" if isinstance(value, Counter) else "$OrderedDict": pairs}
    if isinstance(value, defaultdict) and value.default_factory and value.default_factory in _FACTORIES.values():
        return {"$defaultdict": [value.default_factory.__name__, pairs]}
    return dict(pairs) if all(isinstance(key, str) and key not in _READERS for key in value) else {"$dict": pairs}


def untag(decoded: dict[str, Any]) -> Any:
    """The object_hook that reverses tag()."""
    name = next(iter(decoded), "")
    return _READERS[name](decoded[name]) if name in _READERS else decoded
