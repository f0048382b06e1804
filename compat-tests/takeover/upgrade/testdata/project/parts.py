# SPDX-License-Identifier: Apache-2.0
"""Does what Numbers and Keep of upgrade_parts.py do, with the package gust of any release that has it."""

import os
import sys
import time
from collections.abc import Iterable
from pathlib import Path

import gust

OUT = Path(os.environ["UPGRADE_OUT"])


def note(name: str, numbers: Iterable[int]) -> None:
    temporary = OUT / f"python-{name}.new"
    temporary.write_text(" ".join(str(number) for number in sorted(numbers)))
    temporary.replace(OUT / f"python-{name}")


class Numbers(gust.Spout):
    def setup(self) -> None:
        self.next = 0
        self.acked: set[int] = set()

    def next_tuple(self) -> None:
        limit = OUT / "python-stored.limit"
        if limit.exists() and self.next < int(limit.read_text() or 0):
            self.emit(self.next, id=self.next)
            self.next += 1
        else:
            time.sleep(0.05)

    def ack(self, id: int) -> None:
        self.acked.add(id)
        note("stored", self.acked)

    def fail(self, id: int) -> None:
        self.emit(id, id=id)


class Keep(gust.StatefulBolt):
    def setup(self) -> None:
        note("kept", self.state.values())

    def process(self, tup: gust.Tuple) -> None:
        self.state[f"key-{tup['n']}"] = tup["n"]
        note("kept", self.state.values())


(Numbers() if sys.argv[1] == "numbers" else Keep()).run()
