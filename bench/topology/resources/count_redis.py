# SPDX-License-Identifier: Apache-2.0
"""Counts words in Redis, with Storm's storm.py. The spout never pauses, so every batch fills."""

from typing import Any

import counting
import storm


class Count(storm.Bolt):
    def initialize(self, conf: dict[str, Any], context: dict[str, Any]) -> None:
        self.redis = counting.filled_redis(conf)
        self.held: list[Any] = []

    def process(self, tup: Any) -> None:
        self.held.append(tup)
        if len(self.held) == counting.BATCH:
            counting.count(self.redis, [held.values[0] for held in self.held])
            for held in self.held:
                storm.ack(held)
            self.held.clear()


Count().run()
