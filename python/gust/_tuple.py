# SPDX-License-Identifier: Apache-2.0
"""The tuples that a bolt receives."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, Union

# The id of an input tuple is a string in JSON and an integer in a binary batch.
TupleID = Union[str, int]


class Source:
    """What all tuples from one task and stream have in common."""

    __slots__ = ("component", "fields", "positions", "stream", "task")

    def __init__(self, component: str, stream: str, task: int, fields: Sequence[str]) -> None:
        self.component = component
        self.stream = stream
        self.task = task
        self.fields = tuple(fields)
        self.positions = {field: position for position, field in enumerate(fields)}


class Tuple:
    """An input of a bolt. Read a value with tup["word"] or tup[0], or unpack all of them with `word, count = tup`."""

    __slots__ = ("_ids", "_source", "values")

    def __init__(self, ids: tuple[TupleID, ...], source: Source, values: list[Any]) -> None:
        # _ids holds the id until the tuple is acked or failed, and is empty afterwards. In this form it is also an emit's anchors.
        self._ids = ids
        self._source = source
        self.values = values

    @property
    def component(self) -> str:
        """The component that emitted the tuple."""
        return self._source.component

    @property
    def stream(self) -> str:
        """The stream on which it was emitted."""
        return self._source.stream

    @property
    def task(self) -> int:
        """The id of the task that emitted it."""
        return self._source.task

    @property
    def fields(self) -> tuple[str, ...]:
        """The names of the values."""
        return self._source.fields

    def __getitem__(self, field: str | int | slice) -> Any:
        if not isinstance(field, str):
            return self.values[field]
        try:
            return self.values[self._source.positions[field]]
        except KeyError:
            raise KeyError(f"stream {self.stream!r} of {self.component!r} has no field {field!r}, only {list(self.fields)}") from None

    def __iter__(self) -> Iterator[Any]:
        return iter(self.values)

    def __len__(self) -> int:
        return len(self.values)

    def __repr__(self) -> str:
        return f"Tuple({self.values!r}, component={self.component!r}, stream={self.stream!r})"
