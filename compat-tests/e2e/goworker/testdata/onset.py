# SPDX-License-Identifier: Apache-2.0
"""A bolt that gets the ailment after which it is named once the file "onset" exists, or under the name source.py its source."""

import sys
import time
from pathlib import Path

import storm


class Source(storm.Spout):
    last = 0

    def nextTuple(self):  # noqa: N802
        time.sleep(0.1)
        for _ in range(5):
            self.last += 1
            storm.emit([self.last], id=self.last)


class Patient(storm.Bolt):
    def initialize(self, conf, context):
        self.ailment = context["componentid"]
        self.onset = Path(conf["test.out"], "onset")

    def process(self, tup):
        ailment = self.ailment if self.onset.exists() else ""
        time.sleep({"slow": 0.15, "crawls": 2}.get(ailment, 0))
        while ailment == "hangs" and self.onset.exists():
            time.sleep(0.5)
        if ailment == "complains":
            storm.reportError("no database")
            self.ailment = ""
        if ailment == "fails":
            storm.fail(tup)
        elif ailment != "forgets":
            storm.ack(tup)


(Source() if sys.argv[0].endswith("source.py") else Patient()).run()
