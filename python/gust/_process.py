# SPDX-License-Identifier: Apache-2.0
"""The life of a component's process, from the handshake to its exit status."""

from __future__ import annotations

import contextlib
import gc
import os
import signal
import sys
import threading
from collections.abc import Callable
from typing import TYPE_CHECKING

from ._channel import encode, marshal_is_known
from ._context import Context
from ._output import Redirection, install_logging
from ._task import Task, describe

if TYPE_CHECKING:
    from ._components import Component

# The default threshold of the garbage collector, before and since Python 3.13, and a value above the objects of the tuples in flight.
_DEFAULT_GC_THRESHOLDS = (700, 2000)
_GC_THRESHOLD = 20_000


def run(create: Callable[[], Component]) -> int:
    """Runs a component until the worker stops it or it cannot continue, and returns the exit status."""
    if os.isatty(0):
        print("This program is a component of a topology, and a worker must start it. Try: gust run TOPOLOGY.yaml", file=sys.stderr)
        return 2
    go_worker = "GUST_MULTILANG_CHILD" in os.environ
    batches = os.environ.pop("GUST_MULTILANG_BATCHES", "") == "1" and marshal_is_known()
    output = Redirection(go_worker)
    pipes = output.pipes
    pipes.any_metric = go_worker
    try:
        conf, context = pipes.handshake(batches)
    except (EOFError, ValueError) as error:
        print(f"no multilang handshake: {str(error) or 'standard input is empty'}", file=sys.stderr)
        return 2
    if gc.get_threshold()[0] in _DEFAULT_GC_THRESHOLDS:  # Otherwise every batch of input would start several collections.
        gc.set_threshold(_GC_THRESHOLD)
    try:
        component = create()
        handler = install_logging(pipes)
        task = component._attach(pipes, conf, Context(context))
        task.start()
        try:
            _exit_on_sigterm(task)
            _serve(task, output)
        finally:
            handler.to_stderr = go_worker  # when it stops a child, a Go worker reads only standard error
            _stop(task)
    except Exception as error:
        pipes.items.append(encode({"command": "error", "msg": describe(error)}))
        return 1
    finally:
        with contextlib.suppress(OSError):  # the worker may have closed the pipe
            output.poll(force=True)
            pipes.flush()
        pipes.close()
    return 0


def _serve(task: Task, output: Redirection) -> None:
    pipes = output.pipes
    while pipes.usable:
        output.poll()
        pipes.flush()
        try:
            messages = pipes.read(task.timeout())
        except EOFError:
            return
        if messages:
            task.handle(messages)
        else:
            task.idle()


def _stop(task: Task) -> None:
    """Stops the task, and prints an exception from close(), because the worker may no longer read reported errors."""
    try:
        task.stop()
    except Exception as error:
        print(f"close() raised an exception: {describe(error)}", end="", file=sys.stderr)
        raise


def _exit_on_sigterm(task: Task) -> None:
    """Lets the task stop when the worker ends the process. If that has no effect, the signal's default action is quicker."""
    if task.needs_stop() and threading.current_thread() is threading.main_thread():
        if signal.getsignal(signal.SIGTERM) == signal.SIG_DFL:
            _handle_sigterm(task.terminate)


def _handle_sigterm(terminate: Callable[[], None]) -> None:
    """Installs a handler for this process alone. A forked process must end at the signal, which is how a pool stops its workers."""
    owner = os.getpid()

    def handler(*_: object) -> None:
        if os.getpid() == owner:
            terminate()
        else:  # The signal has arrived before restore() has run.
            restore()
            os.kill(os.getpid(), signal.SIGTERM)

    def restore() -> None:
        if signal.getsignal(signal.SIGTERM) is handler:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)

    signal.signal(signal.SIGTERM, handler)
    os.register_at_fork(after_in_child=restore)
