# SPDX-License-Identifier: Apache-2.0
"""A commit that a thread of its own waits for, so that the state's owner can go on."""

from __future__ import annotations

import threading
from collections.abc import Callable


class BackgroundCommit:
    """One commit in flight. The thread is a daemon, so a server that is away cannot keep the process from ending."""

    def __init__(self, changes: dict[bytes, bytes | None], write: Callable[[], int]) -> None:
        self.changes = changes
        self._outcome: int | BaseException | None = None
        self._thread = threading.Thread(target=self._run, args=(write,), name="gust-commit", daemon=True)
        self._thread.start()

    def _run(self, write: Callable[[], int]) -> None:
        try:
            self._outcome = write()
        except BaseException as error:
            self._outcome = error

    def number(self, *, wait: bool) -> int | None:
        """Returns the commit's number, or None if it is still in flight. After a failure, every call raises its error."""
        if wait:
            self._thread.join()
        if isinstance(self._outcome, BaseException):
            raise self._outcome
        return self._outcome
