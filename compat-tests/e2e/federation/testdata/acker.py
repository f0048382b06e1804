# SPDX-License-Identifier: Apache-2.0
"""A bolt without state that notes each row, and acks it."""

import os
from typing import Any

import storm


class Acker(storm.BasicBolt):
    def initialize(self, conf: dict[str, Any], context: dict[str, Any]) -> None:
        self.notes = os.path.join(conf["test.out"], "acker")

    def process(self, tup: storm.Tuple) -> None:
        if tup.values and tup.stream == "default":
            with open(self.notes, "a") as notes:
                print(tup.values[1], file=notes)


Acker().run()
