# SPDX-License-Identifier: Apache-2.0
"""Runs the examples of the manual's pages on Python."""

import os
import re
import subprocess
from pathlib import Path

import pytest
from gust.testing import BoltRunner

ROOT = Path(__file__).parents[2]


def page(name):
    return (ROOT / "docs/develop" / name).read_text()


def shown_files(name):
    return dict(re.findall(r"`([a-z_/]+\.(?:py|yaml))`:\n```[a-z]+\n(.*?)```\n", page(name), re.S))


def example(name, class_name):
    """Returns an instance of a class that a page shows."""
    (source,) = [block for block in re.findall(r"```python\n(.*?)```", page(name), re.S) if f"class {class_name}(" in block]
    names = {"__name__": "example"}
    exec(source, names)
    return names[class_name]()


def test_the_batching_bolt(tmp_path):
    bolt = example("python.md", "Archive")
    runner = BoltRunner(bolt, ["word"], conf={"archive.path": str(tmp_path / "words.db")})
    runner.send_many([["the"], ["cow"]])
    assert bolt.db.execute("SELECT word FROM words").fetchall() == [("the",), ("cow",)]
    assert len(runner.acked) == 2
    runner.close()


def test_the_bolt_that_ignores_replays():
    runner = BoltRunner(example("python-state.md", "Balance"), ["account", "payment", "amount"])
    runner.send_many([["ann", "p1", 5], ["ann", "p2", 7], ["ann", "p1", 5]])
    assert runner.emitted == [["ann", 5], ["ann", 12], ["ann", 12]]


def test_the_stateful_bolt_and_its_test(tmp_path, monkeypatch):
    files = shown_files("python-state.md")
    (tmp_path / "count.py").write_text(files["resources/count.py"])
    monkeypatch.syspath_prepend(tmp_path)
    names = {}
    exec(files["resources/test_count.py"], names)
    names["test_counts"]()


@pytest.mark.live
def test_counts_survive_a_restart(tmp_path):
    (tmp_path / "resources").mkdir()
    for name, text in (shown_files("python.md") | shown_files("python-state.md")).items():
        (tmp_path / name).write_text(text)
    (command,) = re.findall(r"```sh\ngust (run .*)\n```", page("python-state.md"))
    env = {**os.environ, "PYTHONPATH": str(ROOT / "python")}
    for found in False, True:
        done = subprocess.run([os.environ["GUST_BINARY"], *command.split()], cwd=tmp_path, env=env, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        (count,) = re.findall(r"starting with a count of (\d+)", done.stderr)
        assert (int(count) > 0) == found
