# SPDX-License-Identifier: Apache-2.0
"""A spout of events with ids that no other start repeats. It notes each ack, and replays nothing."""

import os
import time
import uuid
from typing import Any

import storm


class Events(storm.Spout):
    def initialize(self, conf: dict[str, Any], context: dict[str, Any]) -> None:
        self.acked = os.path.join(conf["test.out"], "acked")
        self.start = uuid.uuid4().hex[:8]
        self.count = 0

    def nextTuple(self) -> None:
        time.sleep(0.01)
        self.count += 1
        event = f"{self.start}-{self.count}"
        storm.emit([event, f"key{self.count % 16}"], id=event)

    def ack(self, event: str) -> None:
        with open(self.acked, "a") as notes:
            print(event, file=notes)


Events().run()
