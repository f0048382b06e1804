# SPDX-License-Identifier: Apache-2.0
"""Keeps everything but messages off the worker's pipes, and sends logging and printed text to the worker's log."""

from __future__ import annotations

import fcntl
import io
import logging
import os
import sys
import tempfile
import time

from ._channel import Pipes, encode

_POLL_SECONDS = 0.2
_MAX_FORWARDED = 64 << 10  # bytes for each poll
_MAX_FILE = 1 << 20


class LogHandler(logging.Handler):
    """Sends log records to the worker, each at its own level."""

    def __init__(self, pipes: Pipes) -> None:
        super().__init__()
        self.to_stderr = False
        self._pipes = pipes
        self.setFormatter(logging.Formatter("%(name)s: %(message)s"))

    def emit(self, record: logging.LogRecord) -> None:
        try:
            text = self.format(record)
            if self.to_stderr or not self._pipes.usable:
                print(text, file=sys.stderr)
                return
            level = min(record.levelno // 10, 4)  # from 0 for trace to 4 for error
            self._pipes.items.append(encode({"command": "log", "msg": text, "level": level}))
            self._pipes.flush()
        except Exception:
            self.handleError(record)


def install_logging(pipes: Pipes) -> LogHandler:
    """Adds a LogHandler to the root logger, and lowers its level to INFO unless the program has configured logging."""
    root = logging.getLogger()
    if not root.handlers and root.level == logging.WARNING:
        root.setLevel(logging.INFO)
    handler = LogHandler(pipes)
    root.addHandler(handler)
    return handler


class Redirection:
    """Moves the worker's pipes to private file descriptors. Standard input then is empty, and standard output goes to the log.

    A Go worker always reads standard error, so standard output goes there. A Java worker does not, and a process that fills that pipe
    blocks. There, standard output goes to a temporary file, which poll() forwards. A pipe with a reading thread would deadlock when
    a C library fills it while holding the interpreter's lock.
    """

    def __init__(self, go_worker: bool) -> None:
        self.pipes = Pipes(os.dup(0), os.dup(1))
        os.register_at_fork(after_in_child=self.pipes.abandon)
        with open(os.devnull, "rb") as nothing:
            os.dup2(nothing.fileno(), 0)
        self._file = None if go_worker else _temporary_file()
        self._forwarded = 0
        self._next_poll = 0.0
        os.dup2(2 if self._file is None else self._file, 1)
        if isinstance(sys.stdout, io.TextIOWrapper):
            sys.stdout.reconfigure(line_buffering=True, errors="backslashreplace")

    def poll(self, force: bool = False) -> None:
        """Queues the new text of the temporary file as log messages."""
        if self._file is None or (time.monotonic() < self._next_poll and not force):
            return
        self._next_poll = time.monotonic() + _POLL_SECONDS
        size = os.fstat(self._file).st_size
        data = os.pread(self._file, min(max(size - self._forwarded, 0), _MAX_FORWARDED), self._forwarded)
        lines = data.decode(errors="replace").splitlines()
        if size > self._forwarded + len(data):
            lines.append(f"{size - self._forwarded - len(data)} more bytes were left out")
        self.pipes.items.extend(encode({"command": "log", "msg": f"stdout: {line}", "level": 2}) for line in lines)
        self._forwarded = size
        if size > _MAX_FILE:
            os.ftruncate(self._file, 0)
            self._forwarded = 0


def _temporary_file() -> int | None:
    """Opens a file without a name for appending. Returns None if there is no writable directory."""
    try:
        with tempfile.TemporaryFile() as file:
            fcntl.fcntl(file, fcntl.F_SETFL, os.O_APPEND)
            return os.dup(file.fileno())
    except OSError:
        return None
