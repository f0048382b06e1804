# SPDX-License-Identifier: Apache-2.0
"""The behaviour of spouts and bolts, seen through gust.testing."""

import gust
import pytest
from gust.testing import BoltRunner, SpoutRunner


def bolt(process, base=gust.Bolt, **attributes):
    name = "process_batch" if base is gust.BatchBolt else "process"
    return type("Example", (base,), {name: process, **attributes})()


def test_a_tuple_is_read_by_name_by_position_and_by_unpacking():
    def process(self, tup):
        word, count = tup
        self.emit(tup["word"], tup[-1], word, count, tup.component, tup.fields)

    runner = BoltRunner(bolt(process), ["word", "count"])
    assert runner.send("cow", 2) == [["cow", 2, "cow", 2, "source", ["word", "count"]]]
    assert runner.acked == [["cow", 2]]


def test_an_unknown_field_names_the_known_ones():
    with pytest.raises(KeyError, match=r"no field 'wrod', only \['word'\]"):
        BoltRunner(bolt(lambda self, tup: tup["wrod"]), ["word"]).send("cow")


def test_an_exception_fails_only_its_tuple():
    runner = BoltRunner(bolt(lambda self, tup: self.emit(6 // tup[0])), raise_errors=False)
    assert runner.send_many([[2], [0], [3]]) == [[3], [2]]
    assert (runner.acked, runner.failed) == ([[2], [3]], [[0]])
    assert "ZeroDivisionError" in runner.errors[0]


def test_a_tuple_is_settled_once():
    def process(self, tup):
        self.fail(tup)
        self.ack(tup)
        self.fail(tup)
        with pytest.raises(ValueError, match="already been acked or failed"):
            self.emit(1, anchors=tup)

    runner = BoltRunner(bolt(process))
    runner.send(1)
    assert (runner.acked, runner.failed) == ([], [[1]])


def test_a_bolt_keeps_tuples_until_a_tick():
    kept = []

    def tick(self):
        self.emit(len(kept), anchors=kept, stream="sizes")
        self.metric("kept", len(kept))
        for tup in kept:
            self.ack(tup)

    runner = BoltRunner(bolt(lambda self, tup: kept.append(tup), auto_ack=False, tick=tick))
    runner.send_many([[1], [2]])
    assert runner.acked == []
    runner.tick()
    assert (runner.acked, runner.streams["sizes"], runner.metrics) == ([[1], [2]], [[2]], {"kept": [2]})


def test_batches_have_a_limit_and_fail_as_a_whole():
    def process(self, tuples):
        self.emit([6 // tup[0] for tup in tuples])

    runner = BoltRunner(bolt(process, gust.BatchBolt, batch_size=2), raise_errors=False)
    assert runner.send_many([[1], [2], [3], [0], [6]]) == [[[6, 3]], [[1]]]
    assert (runner.acked, runner.failed) == ([[1], [2], [6]], [[3], [0]])


def test_a_batch_size_of_zero_is_refused():
    with pytest.raises(ValueError, match="batch_size"):
        BoltRunner(bolt(lambda *_: None, gust.BatchBolt, batch_size=0))


class Numbers(gust.Spout):
    def setup(self):
        self.number, self.told = 0, []

    def next_tuple(self):
        self.number += 1
        self.emit(self.number, id=("offset", self.number))

    def ack(self, id):
        self.told.append(("ack", id))

    def fail(self, id):
        self.told.append(("fail", id))


def test_a_spout_gets_its_own_ids_back():
    spout = Numbers()
    runner = SpoutRunner(spout)
    runner.next_tuple()
    runner.fail_all()
    assert runner.next_tuple() == [[2]]
    runner.ack_all()
    assert spout.told == [("fail", ("offset", 1)), ("ack", ("offset", 2))]


def test_a_spout_replays_by_itself():
    spout = Numbers()
    spout.auto_replay = True
    runner = SpoutRunner(spout)
    for _ in range(3):
        assert runner.next_tuple() == [[1]]
        runner.fail_all()
    runner.next_tuple()
    runner.ack_all()
    assert runner.next_tuple() == [[2]]
    assert spout.told == [("ack", ("offset", 1))]


async def coroutine(self, *_):
    pass


def generator(self, *_):
    yield ["word"]


async def async_generator(self, *_):
    yield ["word"]


@pytest.mark.parametrize("function", [coroutine, generator, async_generator])
def test_a_method_whose_body_would_never_run_is_refused(function):
    with pytest.raises(TypeError, match=r"Example\.process "):
        BoltRunner(bolt(function))
    with pytest.raises(TypeError, match=r"Example\.tick "):
        BoltRunner(bolt(lambda *_: None, tick=function))
    with pytest.raises(TypeError, match=r"Example\.next_tuple "):
        SpoutRunner(type("Example", (gust.Spout,), {"next_tuple": function})())
