# SPDX-License-Identifier: Apache-2.0
"""Decides when a busy task commits. Java's CommitPace and Go's commitPace have the same rule, which stateapi/client/pace.go states."""

from __future__ import annotations

from dataclasses import dataclass
from math import inf

# This many acks gather for the whole interval, and fewer for a fifth of it.
MANY_ACKS = 1000


@dataclass
class Pace:
    """The times of a task's last commit, in seconds."""

    half_share: float = inf  # half of the task's share of the tuples that a spout may have pending
    began: float = 0.0
    ended: float = 0.0

    def is_due(self, now: float, acks: int, interval: float) -> bool:
        """Reports whether a commit is to begin for some acks. None may be in flight."""
        gathering = interval if acks >= MANY_ACKS else interval / 5
        if acks >= self.half_share:
            # Gathering for less time than a commit takes would split the spouts' tuples over two commits in a row.
            gathering = min(gathering, self.ended - self.began)
        return now - self.ended >= gathering
