# SPDX-License-Identifier: Apache-2.0
"""Spouts, bolts and keyed state for gust and Apache Storm.

Subclass Spout, Bolt, BatchBolt or StatefulBolt, and call run() on an instance. The module gust.testing runs them without a cluster.
"""

from ._components import BatchBolt, Bolt, Component, Spout, StatefulBolt
from ._context import Context
from ._state import Encoding, State
from ._tuple import Tuple

__all__ = ["BatchBolt", "Bolt", "Component", "Context", "Encoding", "Spout", "State", "StatefulBolt", "Tuple"]
