# SPDX-License-Identifier: Apache-2.0
"""A bolt that appends its input to the file "seen"."""

import os
from typing import Any

import storm


class Sink(storm.BasicBolt):
    def initialize(self, conf: dict[str, Any], context: dict[str, Any]) -> None:
        self.path = os.path.join(conf["test.out"], "seen")

    def process(self, tup: storm.Tuple) -> None:
        with open(self.path, "a") as notes:
            print(tup.values[0], file=notes)


Sink().run()
