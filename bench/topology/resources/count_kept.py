# SPDX-License-Identifier: Apache-2.0
"""Counts words in keyed state that outlives the process, so it adds all words only once."""

import counting
import gust


class Count(gust.StatefulBolt):
    def setup(self) -> None:
        if self.state.get("10000000") is None:
            self.state.update(dict.fromkeys(counting.all_words(self.conf), 0))

    def process(self, tup: gust.Tuple) -> None:
        self.state.add(tup.values[0])


Count().run()
