# SPDX-License-Identifier: Apache-2.0
"""A task's place in its topology."""

from __future__ import annotations

from typing import Any


class Context:
    """Describes the task that a component runs as."""

    def __init__(self, raw: dict[str, Any]) -> None:
        self.raw = raw
        """The context as the multilang handshake has it."""
        self.task: int = raw["taskid"]
        """The task's id, which is unique in the topology."""
        self.component: str = raw.get("componentid") or raw["task->component"][str(self.task)]
        """The component's name."""
        own = self.tasks(self.component)
        self.index = own.index(self.task)
        """The task's position among the tasks of its component, counted from 0."""
        self.parallelism = len(own)
        """The component's number of tasks."""

    def tasks(self, component: str) -> list[int]:
        """Returns the ids of a component's tasks in ascending order, for direct emits."""
        return sorted(int(task) for task, name in self.raw["task->component"].items() if name == component)
