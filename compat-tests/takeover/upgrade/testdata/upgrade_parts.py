# SPDX-License-Identifier: Apache-2.0
"""The components of the upgrade tests. They meet the test in the directory that UPGRADE_OUT names.

The conf key upgrade.prefix begins the file names of spouts and of Keep, so that each region has its own.
"""

import os
import sys
import time
from pathlib import Path

import storm
from gust_state import for_bolt

OUT = Path(os.environ["UPGRADE_OUT"])


def note(name, words):
    temporary = OUT / f"{name}.{os.getpid()}"
    temporary.write_text(" ".join(str(word) for word in words))
    temporary.replace(OUT / name)


class Numbers(storm.Spout):
    """Emits the numbers below the one in the file COMPONENT.limit, and notes those that are acked in COMPONENT."""

    def initialize(self, conf, context):
        self.name = conf.get("upgrade.prefix", "") + context["componentid"]
        self.next, self.acked = 0, set()

    def nextTuple(self):
        limit = OUT / f"{self.name}.limit"
        if limit.exists() and self.next < int(limit.read_text() or 0):
            storm.emit([self.next], id=str(self.next))
            self.next += 1
        else:
            time.sleep(0.05)

    def ack(self, id):
        self.acked.add(int(id))
        note(self.name, sorted(self.acked))

    def fail(self, id):
        storm.emit([int(id)], id=id)


class Keep(storm.BasicBolt):
    """Keeps numbers in its keyed state, and notes the whole state in the file kept, at its start and after each commit."""

    def initialize(self, conf, context):
        self.name = conf.get("upgrade.prefix", "") + "kept"
        self.state = for_bolt(conf, context)
        self.report()

    def process(self, tup):
        self.state.put(f"key-{tup.values[0]}", tup.values[0])
        self.state.commit()
        self.report()

    def report(self):
        note(self.name, sorted(value for key, value in self.state.items() if key == f"key-{value}"))


class Sink(storm.BasicBolt):
    """Notes the numbers that this process has received in the file received."""

    def initialize(self, conf, context):
        self.received = set()

    def process(self, tup):
        self.received.add(tup.values[0])
        note("received", sorted(self.received))


class Hold(storm.Bolt):
    """Notes the numbers as Sink does, and acks none."""

    initialize = Sink.initialize
    process = Sink.process


{"numbers": Numbers, "keep": Keep, "sink": Sink, "hold": Hold}[sys.argv[1]]().run()
