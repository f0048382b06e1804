# SPDX-License-Identifier: Apache-2.0
"""What the word counts share."""

from __future__ import annotations

import importlib
import sys
from typing import Any

BATCH = 1000


def all_words(conf: dict[str, Any]) -> list[str]:
    """Returns the words that the spout chooses from."""
    return [str(10_000_000 + number) for number in range(conf["bench.words"])]


def filled_redis(conf: dict[str, Any]) -> Any:
    """Connects to Redis and sets the count of every word to 0."""
    sys.path.append(conf["bench.redis.client"])
    client = importlib.import_module("redis").Redis("127.0.0.1", conf["bench.redis.port"])
    words = all_words(conf)
    for start in range(0, len(words), BATCH):
        client.mset(dict.fromkeys(words[start : start + BATCH], 0))
    return client


def count(client: Any, words: list[str]) -> None:
    """Increments the counts in one pipeline, without a transaction."""
    pipeline = client.pipeline(transaction=False)
    for word in words:
        pipeline.incrby(word, 1)
    pipeline.execute()
