# SPDX-License-Identifier: Apache-2.0
"""Looks into values, to restore them in place and to find out whether the bolt still refers to them."""

from __future__ import annotations

import gc
import sys
from collections import Counter, deque
from collections.abc import Sequence
from enum import Enum
from itertools import chain
from types import BuiltinFunctionType, FunctionType, ModuleType
from typing import Any

SCALARS = frozenset([str, int, float, bool, bytes, type(None)])
Contents = list[tuple[Any, Any]]

_CONTAINERS = frozenset([list, dict])
_CONSTANTS = (str, int, float, type, Enum, FunctionType, BuiltinFunctionType, ModuleType)
# An object in more values than this is taken for a constant. It would otherwise keep the whole state in memory.
_MAX_SHARING = 256


def _children(parent: Any) -> list[Any]:
    children = gc.get_referents(parent)
    if SCALARS.issuperset(map(type, children)):
        return []
    return [each for each in children if type(each) in _CONTAINERS or (type(each) not in SCALARS and not isinstance(each, _CONSTANTS))]


def parts_of(value: Any) -> dict[int, Any]:
    """Returns a value and the objects in it by their ids, without scalars and constants."""
    found = {}
    waiting = [value]
    while waiting:
        part = waiting.pop()
        if id(part) not in found:
            children = _children(part)
            if children or not isinstance(part, (tuple, frozenset)):
                found[id(part)] = part
                waiting += children
    return found


def save(value: Any) -> Contents | None:
    """Returns each container in a value with a shallow copy, or None if the value has other objects too."""
    contents: Contents = []
    for part in parts_of(value).values():
        if isinstance(part, dict):
            contents.append((part, dict(part)))
        elif isinstance(part, (list, set, deque, bytearray)):
            contents.append((part, list(part)))
        elif not isinstance(part, (tuple, frozenset)):
            return None
    return contents


def restore(contents: Contents) -> None:
    for part, content in contents:
        part.clear()
        (part.update if isinstance(part, (dict, set)) else part.extend)(content)


def referenced(owners: Sequence[Any]) -> list[bool]:
    """Reports for each owner whether anything but the owners refers to an object in it. It compares CPython's reference counts."""
    objects: dict[int, Any] = {0: []}  # Nothing else refers to this list, so its count is that of the counting itself.
    children: dict[int, list[int]] = {}
    ids = [_collect(owner, objects, children) for owner in owners]
    inner = Counter(chain.from_iterable(children.values()))
    counts = dict(zip(objects, map(sys.getrefcount, objects.values())))
    sharing = Counter(chain.from_iterable(ids))
    held = {part for part, users in sharing.items() if counts[part] - counts[0] > inner[part] and users <= _MAX_SHARING}
    return [not held.isdisjoint(parts) for parts in ids]


def _collect(owner: Any, objects: dict[int, Any], children: dict[int, list[int]]) -> set[int]:
    """Enters an owner's objects and the references between them, and returns the ids of those through which it can be changed."""
    found = set()
    waiting = [owner]
    while waiting:
        part = waiting.pop()
        if (number := id(part)) not in found and ((inside := _children(part)) or not isinstance(part, (tuple, frozenset))):
            found.add(number)
            objects[number], children[number] = part, list(map(id, inside))
            waiting += inside
    found.discard(id(owner))
    return found
