# SPDX-License-Identifier: Apache-2.0
"""Runs the programs of one page of the documented release, which are on the path. Where the page has no test for one, this file has."""

import importlib
import sys
import unittest
from types import ModuleType

from gust.testing import BoltRunner, SpoutRunner


def run_tests(module: ModuleType) -> None:
    result = unittest.TextTestRunner().run(unittest.defaultTestLoader.loadTestsFromModule(module))
    assert result.testsRun > 0
    assert result.wasSuccessful()


load = importlib.import_module
page = sys.argv[1]
if page == "README":
    assert BoltRunner(load("unnamed").Count(), fields=["word"]).send("cow") == [["cow", 1]]
elif page == "python":
    run_tests(load("test_split"))
    assert SpoutRunner(load("sentences").Sentences()).next_tuple() == [["the cow jumped over the moon"]]
    count = load("count").Count()
    BoltRunner(count, fields=["word"]).send("cow")
    assert count.counts == {"cow": 1}
    archive = load("unnamed").Archive()
    runner = BoltRunner(archive, fields=["word"], conf={"archive.path": ":memory:"})
    for _ in range(archive.batch_size):
        runner.send("cow")
    assert archive.db.execute("SELECT count(*) FROM words").fetchone() == (archive.batch_size,)
elif page == "python-state":
    load("test_count").test_counts()
    balance = BoltRunner(load("unnamed").Balance(), fields=["account", "payment", "amount"])
    assert [balance.send("ann", 1, 5) for _ in range(2)] == [[["ann", 5]]] * 2
elif page == "template":
    run_tests(load("test_wordcount"))
else:
    sys.exit(f"the programs of {page} are not checked")
