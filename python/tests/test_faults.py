# SPDX-License-Identifier: Apache-2.0
"""Kills and fences a stateful bolt on a real state server."""

import collections
import os
import random
import signal
import subprocess
import tempfile
import threading
import time

import gust_state
import pytest
from gust_state.state import MAX_KEY, MAX_VALUE

pytestmark = pytest.mark.live

COUNT = """
    import gust

    class It(gust.StatefulBolt):
        def process(self, tup):
            self.state.add(tup["word"])
"""


class Server:
    def __init__(self, directory, memory):
        self.command = [os.environ["GUST_BINARY"], "state", "serve", "--dir", directory, "--memory-dir", memory]
        self.socket = os.path.join(directory, "state.sock")
        self.start()

    def start(self, *flags):
        self.process = subprocess.Popen([*self.command, *flags], stdout=subprocess.PIPE, text=True)
        assert self.process.stdout.readline().startswith("gust state ready")

    def kill(self):
        self.process.kill()
        self.process.wait()

    def open(self):
        return gust_state.open_state("test", "", "it", 0, 1, socket=self.socket)

    def entries(self):
        with self.open() as state:
            return dict(state.items())


@pytest.fixture
def server():
    with tempfile.TemporaryDirectory() as directory, tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
        server = Server(directory, memory)
        yield server
        server.kill()


def acks(messages):
    return [message["id"] for message in messages if message["command"] == "ack"]


def test_what_was_acked_survives_kills_of_the_bolt_and_the_server(start, server):
    chance = random.Random(1)
    for attempt in range(12):
        child = start(COUNT, GUST_STATE_SOCKET=server.socket)
        words = [f"{attempt}-{n}" for n in range(600)]
        child.send(*words[:300])
        messages = child.until("ack")
        child.send(*words[300:])
        for _ in range(chance.choice([0, 1, 299, 300, 500])):
            messages += child.until("ack")
        child.process.kill()
        if attempt % 3 == 0:
            server.kill()
            server.start("--new-arena")  # which reads everything from disk
        entries = server.entries()
        assert all(entries.get(word) == 1 for word in acks(messages + child.rest()))


def test_no_ack_comes_while_the_server_is_away(start, server):
    child = start(COUNT, GUST_STATE_SOCKET=server.socket)
    child.send("first")
    child.until("ack")
    server.kill()
    child.send("second")
    while "waiting for the state server" not in (message := child.read()).get("msg", ""):
        assert message["command"] != "ack"
    server.start()
    assert acks(child.until("ack")) == ["second"]
    assert server.entries() == {"first": 1, "second": 1}


# The first tuple uses up the time for a commit, so the second one is processed while that commit is in flight.
OVERLAP = """
    import os, signal, time
    import gust

    class It(gust.StatefulBolt):
        commit_seconds = 0.05

        def process(self, tup):
            count = self.state.add("n")
            if tup["word"] == "stop":
                os.kill(int(os.environ["SERVER"]), signal.SIGSTOP)
                time.sleep(0.06)
            self.emit(str(count))
"""


@pytest.mark.parametrize("ending", ["continues", "is restarted"])
def test_a_bolt_goes_on_during_a_commit_but_acks_only_after_it(start, server, ending):
    child = start(OVERLAP, GUST_STATE_SOCKET=server.socket, SERVER=str(server.process.pid))
    child.send("stop", "next")
    messages = child.until("emit") + child.until("emit")
    assert [message["tuple"] for message in messages if message["command"] == "emit"] == [["1"], ["2"]]
    assert acks(messages) == []
    if ending == "continues":
        server.process.send_signal(signal.SIGCONT)
    else:
        server.kill()
        server.start()
    assert acks(child.until("ack") + child.until("ack")) == ["stop", "next"]
    assert server.entries() == {"n": 2}


def test_a_commit_in_flight_is_read_and_its_failure_is_final(server):
    with server.open() as state:
        state.put("gone", 1)
        state.commit()
        server.open().close()  # which fences this opening
        state.put("new", 2)
        state.delete("gone")
        state._begin_commit()
        assert (state.get("new"), state.get("gone")) == (2, None)
        for attempt in (lambda: state._end_commit(wait=True), lambda: state._end_commit(wait=False), state.commit):
            with pytest.raises(gust_state.FencedError):
                attempt()


def test_counts_are_exact_while_commits_overlap_reads(start, server):
    child = start(COUNT + "        commit_seconds = 0.002\n", GUST_STATE_SOCKET=server.socket)
    words = [f"w{n % 37}" for n in range(20_000)]
    sender = threading.Thread(target=child.send, args=words)
    sender.start()
    for _ in words:
        child.until("ack")
    sender.join()
    assert server.entries() == collections.Counter(words)


def test_a_fenced_bolt_acks_nothing_and_exits(start, server):
    old = start(COUNT, GUST_STATE_SOCKET=server.socket)
    old.send("cow")
    old.until("ack")
    new = start(COUNT, GUST_STATE_SOCKET=server.socket)
    new.send("cow")
    new.until("ack")
    old.send("cow")
    messages = old.rest()
    assert acks(messages) == [] and "FencedError" in messages[-1]["msg"]
    assert old.process.wait() == 1
    assert server.entries() == {"cow": 2}


def test_entries_expire(start, server):
    source = """
        import gust

        class It(gust.StatefulBolt):
            def process(self, tup):
                if tup["word"] == "look":
                    self.log.warning("found %s", [self.state.get("cow"), len(self.state)])
                else:
                    self.state[tup["word"]] = "x" * ((64 << 20) - 2) if tup["word"] == "long" else 1
    """

    def look(child):
        child.send("look")
        return " ".join(message.get("msg", "") for message in child.until("ack"))

    def run(seconds):
        return start(source, conf={"gust.state.ttl.secs": {"it": seconds}}, GUST_STATE_SOCKET=server.socket)

    child = run(3600)
    child.send("long", "cow")
    assert [(m["command"], m["id"]) for m in child.until("ack") if "id" in m] == [("fail", "long"), ("ack", "cow")]
    assert "found [1, 1]" in look(child)
    child = run(1)
    child.send("cow")
    child.until("ack")
    deadline = time.monotonic() + 60
    while "found [None, 0]" not in look(child):
        assert time.monotonic() < deadline
    assert server.entries() == {}


def test_get_many_agrees_with_get(server):
    with server.open() as state:
        for n in range(0, 10_000, 2):
            state.put(n, "x" * (3 << 20) if n in (10, 20, 30) else n)
        state.commit()
        keys = [*range(10_000), ""]
        assert state.get_many(keys, "none") == [state.get(key, "none") for key in keys]
        assert state._asks_many
        assert state.get_many(["k" * 70_000, 2]) == [None, 2]
        state.put(1, "new")
        state.delete(2)
        assert state.get_many([1, 2, 4]) == ["new", None, 4]


def test_encoded_changes_are_applied_whole_or_not_at_all(server):
    with server.open() as state:
        state.put("gone", 1)
        state.commit()
        state.update_encoded({b'"a"': b"2", b'"gone"': None})
        for too_large in ({b"k" * (MAX_KEY + 1): b"1"}, {b'"b"': b"1" * (MAX_VALUE + 1)}):
            with pytest.raises(gust_state.TooLargeError):
                state.update_encoded({b'"a"': b"3", **too_large})
        state.commit()
    with server.open() as state:
        assert dict(state.items()) == {"a": 2}
        assert state.get_encoded([b'"gone"', b'"a"']) == [None, b"2"]


def test_get_many_on_a_server_that_does_not_know_the_request(server, monkeypatch):
    monkeypatch.setattr(gust_state.wire, "GET_MANY", 63)
    with server.open() as state:
        state.put("a", 1)
        state.commit()
        assert state.get_many(["a", "b"]) == [1, None]
        assert not state._asks_many
        state.put("a", 2)
        state.commit()
    assert server.entries() == {"a": 2}
