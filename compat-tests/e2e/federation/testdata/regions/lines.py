# SPDX-License-Identifier: Apache-2.0
"""A spout that emits each line of the file COMPONENT.ZONE until it is acked. ZONE is the conf key test.zone."""

import os
import time
from typing import Any

import storm


class Lines(storm.Spout):
    def initialize(self, conf: dict[str, Any], context: dict[str, Any]) -> None:
        self.path = os.path.join(conf["test.out"], f"{context['componentid']}.{conf['test.zone']}")
        self.pending: set[str] = set()

    def read(self, path: str) -> set[str]:
        with open(path, "a+") as file:
            file.seek(0)
            return set(file.read().split("\n")[:-1])

    def nextTuple(self) -> None:
        time.sleep(0.05)
        for line in self.read(self.path) - self.read(self.path + ".acked") - self.pending:
            self.pending.add(line)
            storm.emit([line], id=line)

    def ack(self, line: str) -> None:
        with open(self.path + ".acked", "a") as notes:
            print(line, file=notes)

    def fail(self, line: str) -> None:
        self.pending.discard(line)


Lines().run()
