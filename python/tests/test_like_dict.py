# SPDX-License-Identifier: Apache-2.0
"""Compares the state with a dict, and tests the changes in place that this entails."""

import copy
import pickle
import random
import types
from collections import Counter, OrderedDict, defaultdict, deque
from concurrent.futures import ThreadPoolExecutor

import gust
import gust_state
import pytest
from gust import _followed
from gust.testing import BoltRunner, SpoutRunner

VALUES = [
    *(7, "a", None, b"\xff", [], {}, {"z": [], "a": 1}, {9: [], (1, 2): None}, ([], 1), [[[]]], set(), [frozenset([1])], deque(maxlen=2)),
    *(Counter("ba"), OrderedDict(b=[]), defaultdict(list), {"$set": [1]}, ({"$set": [1]},)),
]


def runner_of(process, state=None, **attributes):
    return BoltRunner(type("Example", (gust.StatefulBolt,), {"process": process, **attributes})(), state=state, raise_errors=False)


def inner(value):
    parts = value.values() if isinstance(value, dict) else value if isinstance(value, (list, tuple)) else ()
    return next((part for part in parts if isinstance(part, (list, dict))), value)


def change(value, n):
    if isinstance(value, (list, deque)):
        value.append(n)
    elif isinstance(value, dict):
        value[n if n % 2 else str(n)] = n
    elif isinstance(value, set):
        value.add(n % 4)


def play(state, kept, seed):
    """Takes a few random steps, and returns what they have seen."""
    chance, seen = random.Random(seed), []
    for _ in range(5):
        key, value = chance.choice(["a", "b", "c", 1, ("a", 1)]), copy.deepcopy(chance.choice(VALUES))
        slot, step, n = chance.randrange(len(kept)), chance.randrange(9), chance.randrange(100)
        if step == 0:
            state[key] = kept[slot] = value
        elif step == 1:
            change(state.setdefault(key, value), n)
        elif step == 2:
            kept[slot] = inner(state.get(key))
        elif step == 3:
            kept[slot] = state.pop(key, None)
        elif step == 4:
            for each in state.values():
                change(inner(each), n)
        elif step == 5:
            state[key] = state.get(key, value)
        elif step == 6:
            seen.append(repr((state.get(key), key in state, len(state))))
        else:
            change(kept[slot], n)
    return repr((seen, kept))


@pytest.mark.parametrize("max_used", [0, 4096])
@pytest.mark.parametrize("seed", range(20))
def test_generated_programs_see_what_they_see_in_a_dict(seed, max_used, monkeypatch):
    def process(bolt, tup):
        if tup[1]:
            play(bolt.state, [None], tup[0])
            raise ValueError
        bolt.emit(play(bolt.state, kept, tup[0]))

    monkeypatch.setattr(_followed, "_MAX_USED", max_used)
    chance, runner, model, kept, model_kept = random.Random(seed), runner_of(process), {}, [None] * 3, [None] * 3
    for _ in range(30):
        rows = [[chance.random(), chance.random() < 0.2] for _ in range(chance.randint(1, 4))]
        assert runner.send_many(rows) == [[play(model, model_kept, steps)] for steps, fails in rows if not fails]
        assert sorted(map(repr, runner.state.items())) == sorted(map(repr, model.items()))


def test_only_what_the_bolt_refers_to_stays_in_memory(monkeypatch):
    def process(bolt, tup):
        kept.append(bolt.state[0]["a"])
        for value in bolt.state.values():
            value["a"].append(1)
            assert len(bolt.state._followed.entries) < 50
        bolt.state.update({n: [constant] for n in range(500, 800)})
        bolt.state["x"] = bolt.state["y"] = []

    monkeypatch.setattr(_followed, "_MAX_USED", 10)
    kept, constant = [], []
    runner = runner_of(process, {n: {"a": []} for n in range(500)})
    runner.send()
    assert not runner.errors and all(runner.state[n] == {"a": [1]} for n in range(500))
    assert list(runner._bolt.state._followed.entries) == [b"0"]


def test_a_bad_change_in_place_fails_only_its_tuple():
    runner = runner_of(lambda bolt, tup: bolt.state.setdefault("k", []).append(tup[0] or object()))
    runner.send_many([[0], [1], [0], [2]])
    assert (runner.state, runner.acked) == ({"k": [1, 2]}, [[1], [2]])


def test_an_ack_keeps_the_changes_in_place_before_it():
    def process(bolt, tup):
        values = bolt.state["k"]
        values.append("before")
        bolt.ack(tup)
        values.append("after")
        raise ValueError

    runner = runner_of(process, {"k": []})
    runner.send()
    assert runner.state == {"k": ["before"]}


def test_a_value_that_a_failed_call_has_kept_loses_no_later_change():
    def process(bolt, tup):
        if not tup[0]:
            bolt.kept = bolt.state["k"] = []
            raise ValueError
        bolt.kept.append(tup[0])

    runner = runner_of(process)
    runner.send(0)
    assert runner.state == {}
    runner.send(1)
    assert runner.state == {"k": [1]}


def test_an_undone_rename_stays_undone():
    def process(bolt, tup):
        if not tup[0]:
            bolt.state["new"] = bolt.state.pop("old")
            raise ValueError
        bolt.state["old"].append(1)

    runner = runner_of(process, {"old": []})
    runner.send_many([[0], [1]])
    assert runner.state == {"old": [1]}


def test_objects_of_another_encoding_are_followed_and_undone():
    def process(bolt, tup):
        bolt.state.setdefault("k", types.SimpleNamespace(total=0)).total += tup[0]
        assert tup[0] != 10

    encoding = types.SimpleNamespace(name="pickle", key=str.encode, load_key=bytes.decode, value=pickle.dumps, load_value=pickle.loads)
    runner = runner_of(process, encoding=encoding)
    runner.send_many([[1], [10], [2]])
    assert runner.state["k"].total == 3


@pytest.mark.parametrize("use", [lambda s: s.add("n"), lambda s: s.update(n=5), lambda s: s.get("n"), lambda s: s.clear()])
def test_other_threads_are_refused(use):
    with ThreadPoolExecutor() as pool:
        runner = runner_of(lambda bolt, tup: (bolt.state.add("n"), pool.submit(use, bolt.state).result()))
        runner.send()
    assert not runner.acked and "only for the thread" in runner.errors[0]


def test_the_ack_of_a_thread_waits_for_its_change_in_place():
    kept = []
    runner = runner_of(lambda bolt, tup: kept.extend([bolt.state["k"], tup]), {"k": []}, auto_ack=False)
    runner.send(1)
    assert runner._task.timeout() is not None
    with ThreadPoolExecutor() as pool:
        pool.submit(lambda: (kept[0].append(1), runner._bolt.ack(kept[1]))).result()
    runner._collect()
    assert runner.acked == []
    runner.send_many([])
    assert (runner.state, runner.acked) == ({"k": [1]}, [[1]])


def test_keys_and_plain_values_keep_their_bytes():
    encoding = gust_state.JSON()
    assert encoding.key(({"b": 1, "a": 2},)) == b'[{"a":2,"b":1}]'
    assert encoding.value({"$set": [1]}) == b'{"$set":[1]}'
    with pytest.raises(TypeError, match="must be bytes"):
        gust_state.Bytes().key(3)


def generator():
    yield 1


async def coroutine():
    pass


@pytest.mark.parametrize("body", [generator, coroutine])
def test_a_wrapped_body_that_has_not_run_is_refused(body):
    methods = dict.fromkeys(["process", "process_batch", "tick", "next_tuple"], lambda *_: body())
    for base in (gust.Bolt, gust.BatchBolt, gust.StatefulBolt):
        runner = BoltRunner(type("Example", (base,), methods)(), raise_errors=False)
        runner.send(1)
        runner.tick()
        assert (runner.acked, len(runner.errors)) == ([], 2)
    with pytest.raises(TypeError, match=body.__name__):
        SpoutRunner(type("Example", (gust.Spout,), methods)()).next_tuple()


@pytest.mark.parametrize("duplicate", [copy.copy, copy.deepcopy, lambda s: s.copy(), lambda s: s | {}, lambda s: {} | s])
def test_a_copy_is_a_dict_of_its_own(duplicate):
    def process(bolt, tup):
        before = duplicate(bolt.state)
        bolt.state |= {"n": 2}
        before["other"] = 3
        bolt.emit(before)

    runner = runner_of(process, {"n": 1})
    assert (runner.send(), runner.state) == ([[{"n": 1, "other": 3}]], {"n": 2})


@pytest.mark.parametrize(("keys", "warnings"), [([1, 1.0, 2, 2.0], 1), ([True, 1], 1), ([3.0, 4], 1), ([1, 1.5, "1"], 0), ([True, 2], 0)])
def test_numbers_that_a_dict_takes_for_one_key_cause_a_warning(keys, warnings, caplog):
    runner = runner_of(lambda bolt, tup: bolt.state.add(tup[0]))
    runner.send_many([[key] for key in keys])
    assert len(runner.acked) == len(keys)
    assert sum("different keys" in record.getMessage() for record in caplog.records) == warnings
