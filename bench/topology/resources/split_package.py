# SPDX-License-Identifier: Apache-2.0
"""Splits sentences into words, with the package gust."""

import gust


class Split(gust.Bolt):
    def process(self, tup: gust.Tuple) -> None:
        for word in tup.values[0].split(" "):
            self.emit(word)


Split().run()
