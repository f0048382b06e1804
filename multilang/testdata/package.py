# SPDX-License-Identifier: Apache-2.0
"""Components that use the package gust. The argument names the class."""

import collections
import enum
import os
import sys

import gust


class Colour(str, enum.Enum):
    RED = "red"


def own_values():
    changing = [1]
    yield changing
    changing.append(2)
    yield from [2**31 - 1, 2**31, -(2**63), 2**63, -(10**400), 1.0, -0.0, float("nan"), "\ud83d", "\ud83d\ude00", "\nend\n"]
    yield from [Colour.RED, (1, 2), {1: None, None: 2**40}, collections.OrderedDict(a=1.5)]


class Echo(gust.Bolt):
    def process(self, tup):
        if tup[0] == "own":
            for value in own_values():
                self.emit(value)
        elif tup[0] == "many":
            for _ in range(5000):
                self.emit("x" * 100)
        elif tup[0] == "bytes":
            self.emit(b"no")
        elif tup[0] == "noise":
            os.write(1, b"noise\n")
            self.metric("noises")
            self.emit(task=9, stream="empty")
        else:
            self.emit(tup[0], ascii(tup[0]) + tup.component, stream="pair")


class Batches(gust.BatchBolt):
    batch_size = 5000
    batch_seconds = 3600

    def process_batch(self, tuples):
        self.emit(len(tuples))


class Numbers(gust.Spout):
    auto_replay = True
    count = 0

    def next_tuple(self):
        self.count += 1
        self.emit(self.count, id=self.count)

    def ack(self, id):
        self.metric("acked", id)


if "GUST_TEST_BANNER" in os.environ:
    print("a banner", end="", flush=True)
globals()[sys.argv[1]]().run()
