# SPDX-License-Identifier: Apache-2.0
"""A spout, or a stateful bolt that stores a number unless compat.fault asks for another type."""

import sys
import time

import gust


class Numbers(gust.Spout):
    last = 0

    def next_tuple(self) -> None:
        time.sleep(0.005)
        self.last += 1
        self.emit(str(self.last % 10), id=self.last)


class Sink(gust.StatefulBolt):
    def process(self, tup: gust.Tuple) -> None:
        if self.conf["compat.fault"] == "type":
            self.state.setdefault(tup["number"], []).append(tup["number"])
        else:
            self.state.add(tup["number"])


(Numbers() if sys.argv[1] == "spout" else Sink()).run()
