# SPDX-License-Identifier: Apache-2.0
"""Each value comes back from the state equal and of its own type, or is refused."""

import builtins
import enum
from array import array
from collections import ChainMap, Counter, OrderedDict, UserDict, UserList, UserString, defaultdict, deque, namedtuple
from decimal import Decimal
from types import MappingProxyType, SimpleNamespace

import pytest
from gust_state import JSON

Point = namedtuple("Point", "x y")
Colour = enum.IntEnum("Colour", "RED")
FROZEN = [builtins.frozendict({7: (1,)}), builtins.frozendict(a=1)] if hasattr(builtins, "frozendict") else []
STORED = [
    *(
        1,
        1.0,
        True,
        None,
        "a",
        b"a",
        bytearray(b"a"),
        range(1, 9, 2),
        array("q", [1]),
        (1, [2]),
        {1},
        frozenset([(1,)]),
        deque([1], 3),
        {7: 1},
    ),
    *(
        Counter("aab"),
        OrderedDict(b=1, a=2),
        defaultdict(None, a=1),
        defaultdict(tuple, a=(1,)),
        ChainMap({1: 2}, {1: 3}),
        UserDict({1: 2}),
    ),
    *(
        UserList([(1,)]),
        UserString("a"),
        SimpleNamespace(a={1}),
        MappingProxyType({1: 2}),
        Point(1, (2,)),
        {"$dict": "range", "of": [1]},
        *FROZEN,
    ),
]
SUBCLASSES = [
    type("Own", (base,), {})() for base in (int, float, str, bytes, list, dict, tuple, set, deque, Counter, OrderedDict, defaultdict)
]
REFUSED = [*SUBCLASSES, Colour.RED, Decimal(1), defaultdict(lambda: 1), namedtuple("Local", "a")(1), {}.keys(), object()]


def places(value):
    return [value, [value], {"a": value}, (value,), deque([{1: value}])]


@pytest.mark.parametrize("value", STORED, ids=repr)
def test_a_value_comes_back_with_its_type(value):
    for whole in places(value):
        back = JSON().load_value(JSON().value(whole))
        assert (back, repr(back)) == (whole, repr(whole))


@pytest.mark.parametrize("value", REFUSED, ids=lambda value: type(value).__mro__[-2].__name__ if type(value) is not object else "object")
def test_any_other_value_is_refused(value):
    for whole in places(value):
        with pytest.raises(TypeError, match="the state cannot store"):
            JSON().value(whole)


@pytest.mark.parametrize("key", [Colour.RED, Point(1, 2), ("a", {7: 1}), SUBCLASSES[2], *FROZEN], ids=repr)
def test_a_key_that_json_would_change_is_refused(key):
    with pytest.raises(TypeError, match="in a key"):
        JSON().key(key)


def test_a_value_of_an_earlier_release_opens():
    stored = b' {"$range":{"$tuple":[1]},"of":{"$defaultdict":["list",[["a",[]]]]}}'
    assert repr(JSON().load_value(stored)) == repr({"$range": (1,), "of": defaultdict(list, a=[])})
