# SPDX-License-Identifier: Apache-2.0
"""Tests the rule for when to commit. The tests of Java and Go have the same cases."""

import pytest
from gust._pace import Pace


@pytest.mark.parametrize(
    ("half_share", "took", "acks", "want"),
    [(2000, 3, 1, 20), (2000, 3, 999, 20), (2000, 3, 1000, 100), (2000, 3, 2000, 3), (10, 3, 10, 3), (10, 50, 10, 20)],
)
def test_the_commit_rule(half_share: int, took: int, acks: int, want: int) -> None:
    pace = Pace(half_share, began=0, ended=took)
    assert not pace.is_due(took + want - 0.5, acks, 100)
    assert pace.is_due(took + want, acks, 100)
