# SPDX-License-Identifier: Apache-2.0
"""Counts words in Redis, with the package gust."""

import counting
import gust


class Count(gust.BatchBolt):
    batch_size = counting.BATCH

    def setup(self) -> None:
        self.redis = counting.filled_redis(self.conf)

    def process_batch(self, tuples: list[gust.Tuple]) -> None:
        counting.count(self.redis, [tup.values[0] for tup in tuples])


Count().run()
