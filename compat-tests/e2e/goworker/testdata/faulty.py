# SPDX-License-Identifier: Apache-2.0
"""A spout or a bolt, as the argument says, with the fault that the conf names in compat.fault."""

import sys
import time
from typing import Any

import storm


class Numbers(storm.Spout):
    def initialize(self, conf: dict[str, Any], context: dict[str, Any]) -> None:
        self.idle = conf["compat.fault"] == "idle"
        self.last = 0
        if conf["compat.fault"] == "open":
            time.sleep(3600)

    def nextTuple(self) -> None:
        time.sleep(0.005)
        if not self.idle:
            self.last += 1
            storm.emit([self.last], id=self.last)


class Sink(storm.Bolt):
    def initialize(self, conf: dict[str, Any], context: dict[str, Any]) -> None:
        self.fault = conf["compat.fault"]
        if self.fault == "prepare":
            raise ValueError("this build is broken")
        if self.fault == "hang":
            time.sleep(3600)
        if self.fault == "greedy":
            self.ballast = b"x" * (360 << 20)

    def process(self, tup: storm.Tuple) -> None:
        if self.fault == "fail":
            storm.fail(tup)
            return
        storm.ack(tup)
        if self.fault == "execute":
            raise ValueError("this build is broken")


(Numbers() if sys.argv[1] == "spout" else Sink()).run()
