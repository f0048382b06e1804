# SPDX-License-Identifier: Apache-2.0
"""A topology that uses the package gust. Its notes have the form of those of the other components here."""

import os

import gust

print("at import", flush=True)


def notes(component, name):
    return open(os.path.join(component.conf["test.out"], name), "a", buffering=1)


class Numbers(gust.Spout):
    auto_replay = True

    def setup(self):
        self.notes = notes(self, f"spout.{os.getpid()}")
        self.count = 0
        self.done = False

    def next_tuple(self):
        if not self.done and os.path.exists(os.path.join(self.conf["test.out"], "enough")):
            self.done = True
            self.notes.write("done\n")
        if self.done:
            return
        self.count += 1
        self.notes.write("emit\n")
        self.emit(self.count, id=self.count)

    def ack(self, id):
        self.notes.write("ack\n")

    def deactivate(self):
        self.notes.write("stop\n")


class Relay(gust.BatchBolt):
    """Prints, records a metric that Java does not know, and fails each hundredth number once."""

    def setup(self):
        self.failed = set()

    def process_batch(self, tuples):
        os.write(1, b"stray output\n")
        self.metric("batches")
        for tup in tuples:
            if tup["number"] % 100 == 0 and tup["number"] not in self.failed:
                self.failed.add(tup["number"])
                self.fail(tup)
            else:
                self.emit(tup["number"], anchors=tup)


class Sink(gust.Bolt):
    def process(self, tup):
        assert isinstance(tup["number"], int)

    def tick(self):
        self.log.warning("a tick")


class Keep(gust.StatefulBolt):
    """Stores each number, and notes at each tick how many different ones it has."""

    def setup(self):
        self.notes = notes(self, "last")

    def process(self, tup):
        self.state.add(tup["number"])

    def tick(self):
        self.notes.write(f"{os.getppid()} {len(self.state)}\n")
