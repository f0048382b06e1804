# SPDX-License-Identifier: Apache-2.0
"""Components as processes, on plain multilang. The tests of package multilang run them on binary batches."""

import signal
import sys
import time
from pathlib import Path

import pytest

NOISY = """
    import ctypes, logging, multiprocessing, os, subprocess, sys
    import gust
    print("at import", flush=True)

    class It(gust.Bolt):
        def process(self, tup):
            print("from print")
            ctypes.PyDLL(None).write(1, b"from C\\n", 7)
            subprocess.run("cat; echo from a program", shell=True)
            forked = multiprocessing.get_context("fork").Process(target=logging.error, args=["from a fork"])
            forked.start()
            forked.join()
            ctypes.PyDLL(None).write(1, b"x" * 2_000_000, 2_000_000)
            logging.getLogger("library").warning("from logging")
            self.log.debug("below the level")
            self.metric("unregistered")
            self.emit(tup["word"])
"""


def test_stray_output_goes_to_the_log(start):
    child = start(NOISY)
    child.send("cow")
    messages = child.until("ack")
    child.process.stdin.close()
    messages += child.rest()
    assert child.process.wait() == 0
    logs = [(message["level"], message["msg"]) for message in messages if message["command"] == "log"]
    for text in "at import", "from print", "from C", "from a program":
        assert (2, f"stdout: {text}") in logs
    assert (3, "library: from logging") in logs
    text = repr(logs)
    assert "more bytes were left out" in text and "dropping the metric unregistered" in text
    assert "below the level" not in text and "from a fork" not in text
    assert [message for message in messages if message["command"] != "log"] == [
        {"command": "emit", "stream": "default", "tuple": ["cow"], "anchors": ["cow"], "need_task_ids": False},
        {"command": "ack", "id": "cow"},
    ]


def test_a_batch_ends_by_time_and_sigterm_calls_close(start):
    source = """
        import gust
        print("buffered")

        class It(gust.BatchBolt):
            batch_seconds = 0.01

            def process_batch(self, tuples):
                self.emit("one", "too many") if tuples[0][0] == "bad" else self.emit(len(tuples))

            def close(self):
                self.log.info("closed")

        It().run()
    """
    child = start(source, ["it.py"])
    child.send("a", "b")
    emit = child.until("emit")[-1]
    assert (emit["tuple"], emit["anchors"]) == ([2], ["a", "b"])
    child.send("bad")
    assert "one argument for each field of ['word'], but got 2" in child.until("error")[-1]["msg"]
    child.beat()
    assert {"command": "fail", "id": "bad"} in child.until("sync")
    child.process.send_signal(signal.SIGTERM)
    assert {"command": "log", "level": 2, "msg": "it: closed"} in child.rest()


@pytest.mark.parametrize(
    ("at_import", "in_setup", "want"), [("", "", 20_000), ("gc.set_threshold(5)", "", 5), ("", "gc.set_threshold(700)", 700)]
)
def test_a_component_may_choose_the_threshold_of_the_garbage_collector(start, at_import, in_setup, want):
    source = f"""
        import gc, gust
        {at_import}

        class It(gust.Bolt):
            def setup(self):
                {in_setup or "pass"}

            def process(self, tup):
                self.emit(gc.get_threshold()[0])
    """
    child = start(source)
    child.send("cow")
    assert child.until("emit")[-1]["tuple"] == [want]


def test_an_error_in_the_module_is_reported(start):
    child = start("import no_such_module")
    assert "No module named 'no_such_module'" in child.until("error")[-1]["msg"]
    assert child.process.wait() == 1


def test_the_output_of_close_reaches_a_go_worker_that_reads_no_more_messages(start, capfd):
    source = """
        import gust

        class It(gust.Bolt):
            def process(self, tup):
                pass

            def close(self):
                self.log.info("writing the rest")
                raise OSError("the disk is full")
    """
    child = start(source, GUST_MULTILANG_CHILD="1")
    child.beat()
    child.until("sync")
    child.process.send_signal(signal.SIGTERM)
    assert child.process.wait() == 1
    text = capfd.readouterr().err
    assert "it: writing the rest" in text and "OSError: the disk is full" in text


LARGE_BATCHES = """
    import os, signal, gust

    class It(gust.BatchBolt):
        batch_seconds = 3600

        def process_batch(self, tuples):
            if tuples[0][0] == "terminate":
                os.kill(os.getpid(), signal.SIGTERM)
            self.emit(len(tuples))
"""


@pytest.mark.parametrize("end", ["flush", "signal", "input", "signal within the batch"])
def test_the_last_batch_is_processed(start, end):
    child = start(LARGE_BATCHES)
    child.send("terminate" if end == "signal within the batch" else "a", "b")
    child.beat()
    assert [message["command"] for message in child.until("sync")] == ["sync"]
    if end == "signal":
        child.process.send_signal(signal.SIGTERM)
    elif end == "input":
        child.process.stdin.close()
    else:
        child.write({"id": "0", "comp": None, "stream": "__heartbeat", "task": -1, "tuple": ["flush"]})
    assert child.until("emit")[-1]["tuple"] == [2]
    if end != "flush":
        assert child.process.wait() == 0


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
def test_a_signal_that_does_not_interrupt_the_wait_ends_the_process(start):
    # A signal just before the wait has the same effect as this one, which another thread receives.
    source = """
        import signal, threading, gust

        class It(gust.BatchBolt):
            batch_seconds = 3600

            def process_batch(self, tuples):
                self.emit(len(tuples))

        threading.Thread(target=threading.Event().wait, daemon=True).start()
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    """
    child = start(source)
    child.send("a", "b")
    child.beat()
    child.until("sync")
    while "(sleeping)" not in Path(f"/proc/{child.process.pid}/status").read_text():
        time.sleep(0.01)
    child.process.send_signal(signal.SIGTERM)
    assert child.process.wait(timeout=30) == 0
    assert child.until("emit")[-1]["tuple"] == [2]


def test_a_forked_process_ends_at_sigterm(start):
    source = """
        import multiprocessing, time, gust

        def sleep(started):
            started.set()
            time.sleep(600)

        class It(gust.BatchBolt):
            batch_size = 1

            def process_batch(self, tuples):
                fork = multiprocessing.get_context("fork")
                started = fork.Event()
                forked = fork.Process(target=sleep, args=[started])
                forked.start()
                started.wait()
                forked.terminate()
                forked.join()
                self.emit(forked.exitcode)
    """
    child = start(source)
    child.send("a")
    assert child.until("emit")[-1]["tuple"] == [-signal.SIGTERM]


def test_an_array_is_emitted_as_a_list(start):
    source = """
        import array, gust

        class It(gust.Bolt):
            def process(self, tup):
                self.emit({"scores": array.array("f", [0.5, 2])})
    """
    child = start(source)
    child.send("a")
    assert child.until("emit")[-1]["tuple"] == [{"scores": [0.5, 2.0]}]
