# SPDX-License-Identifier: Apache-2.0
"""A stateful bolt's state, and the order of its commits and acks."""

import threading
import types

import gust
import gust_state
import pytest
from gust.testing import BoltRunner


class Script(gust.StatefulBolt):
    def __init__(self, steps):
        self.steps = steps

    def process(self, tup):
        self.steps(self, tup)


def test_state_is_a_mapping():
    def steps(bolt, tup):
        state = bolt.state
        state[1], state["1"], state[1.0], state["a", 2] = "int", "str", "float", None
        del state["old"]
        assert "old" not in state and ("a", 2) in state and state.get("old", 7) == 7
        assert (state[1], state["1"], state[1.0]) == ("int", "str", "float")
        assert (state.add("n", -5), state.add("n", 0.5), state.pop("n")) == (-5, -4.5, -4.5)
        state["kept"].append(2)
        assert len(state) == 5 and [1, 2] in state.values() and ("kept", [1, 2]) in list(state.items())
        with pytest.raises(KeyError):
            del state["old"]
        for key in state:
            if key != "kept":
                del state[key]

    runner = BoltRunner(Script(steps), state={"old": 1, "kept": [1]})
    runner.send()
    assert runner.state == {"kept": [1, 2]}


def test_add_uses_the_bolts_encoding():
    bolt = Script(lambda bolt, tup: bolt.state.add(b"k", b"1"))
    bolt.encoding = gust_state.Bytes()
    runner = BoltRunner(bolt)
    runner.send_many([[], [], []])
    assert runner.state == {b"k": b"111"}


def test_a_number_is_not_stored_as_zero_bytes():
    bolt = Script(lambda bolt, tup: bolt.state.add(b"k", 3))
    bolt.encoding = gust_state.Bytes()
    with pytest.raises(TypeError, match="must be bytes"):
        BoltRunner(bolt).send()


@pytest.mark.parametrize("how", ["raise", "fail"])
def test_the_changes_of_a_failed_tuple_are_undone(how):
    def steps(bolt, tup):
        bolt.state.add("all")
        bolt.state.add(tup[0])
        if tup[0] == "bad":
            bolt.state.clear()
            if how == "raise":
                raise ValueError
            bolt.fail(tup)

    runner = BoltRunner(Script(steps), state={"old": 1}, raise_errors=False)
    runner.send_many([["good"], ["bad"], ["good"]] * 20)
    assert runner.state == {"old": 1, "all": 40, "good": 40}
    assert (len(runner.acked), len(runner.failed)) == (40, 20)


def test_changes_before_an_explicit_ack_are_kept():
    def steps(bolt, tup):
        bolt.state["before"] = 1
        bolt.ack(tup)
        raise ValueError

    runner = BoltRunner(Script(steps), raise_errors=False)
    runner.send(1)
    assert (runner.state, runner.acked) == ({"before": 1}, [[1]])


@pytest.mark.parametrize("settle", ["ack", "fail"])
def test_an_exception_undoes_the_changes_after_its_tuple_was_settled(settle):
    def steps(bolt, tup):
        getattr(bolt, settle)(tup)
        bolt.state["half of a transfer"] = 1
        raise ValueError

    runner = BoltRunner(Script(steps), raise_errors=False)
    runner.send(1)
    assert runner.state == {}


@pytest.mark.parametrize("key, value", [("k" * 40_000, 1), ("k", float("nan")), ("k", object()), ("\ud800", 1)], ids=range(4))
def test_a_bad_entry_fails_only_its_tuple(key, value):
    runner = BoltRunner(Script(lambda bolt, tup: bolt.state.update({key: value} if tup[0] else {"fine": 1})), raise_errors=False)
    runner.send_many([[True], [False]])
    assert (runner.state, runner.acked, runner.failed) == ({"fine": 1}, [[False]], [[True]])


def test_nothing_is_acked_if_the_commit_fails():
    def refuse():
        raise gust_state.NoRoomError("no room")

    runner = BoltRunner(Script(lambda bolt, tup: bolt.state.add("n")))
    runner._client.commit = refuse
    with pytest.raises(gust_state.NoRoomError):
        runner.send(1)
    runner.close()
    assert (runner.acked, runner.failed) == ([], [[1]])


def test_keys_that_are_values_of_the_input_are_read_together():
    bolt = Script(lambda bolt, tup: bolt.state.add(tup[1]))
    bolt.commit_seconds = 3600
    runner = BoltRunner(bolt, state={"w7": 10})
    single, get = [], runner._client.get
    runner._client.get = lambda key: single.append(key) or get(key)
    runner.send_many([n, f"w{n % 50}"] for n in range(100))
    assert runner.state == {f"w{n}": 2 for n in range(50)} | {"w7": 12}
    assert single == [b'"w0"']


def in_a_thread(function, *arguments):
    thread = threading.Thread(target=function, args=arguments)
    thread.start()
    thread.join()


@pytest.mark.parametrize("odd", ["", "é€😀", "\x7f", 'a"b', "a\\", "\0", '"\0"', "\n", 7, None, ("a",)])
def test_keys_that_are_read_together_are_encoded_like_single_ones(odd):
    asked = []
    client = types.SimpleNamespace(get_encoded=lambda keys: asked.extend(keys) or [None] * len(keys))
    encoding = gust_state.JSON()
    gust.State(client, encoding)._prefetch(["a", odd, "b"])
    assert sorted(asked) == sorted(map(encoding.key, ["a", odd, "b"]))


def test_an_ack_from_another_thread_needs_no_further_input():
    kept = []
    bolt = Script(lambda bolt, tup: (bolt.state.add("n"), kept.append(tup)))
    bolt.auto_ack = False
    runner = BoltRunner(bolt)
    runner.send(1)
    in_a_thread(bolt.ack, kept[0])
    runner._collect()
    assert runner.acked == [[1]]


def test_an_ack_from_another_thread_waits_for_the_commit_and_keeps_no_failed_changes():
    kept = []

    def steps(bolt, tup):
        bolt.state.add(tup[0])
        kept.append(tup)
        if tup[0] == "bad":
            in_a_thread(bolt.ack, kept[0])
            runner._collect()
            kept.append(runner.acked.copy())
            raise ValueError

    bolt = Script(steps)
    bolt.auto_ack, bolt.commit_seconds = False, 3600
    runner = BoltRunner(bolt, raise_errors=False)
    runner.send_many([["good"], ["bad"]])
    assert kept[-1] == []
    assert (runner.state, runner.acked, runner.failed) == ({"good": 1}, [["good"]], [["bad"]])


def test_replacing_the_state_is_an_error_and_acks_nothing():
    def steps(bolt, tup):
        bolt.state = {"n": 1}

    runner = BoltRunner(Script(steps), raise_errors=False)
    with pytest.raises(RuntimeError, match=r"self\.state has been replaced"):
        runner.send(1)
    runner.close()
    assert (runner.acked, runner.failed) == ([], [[1]])
