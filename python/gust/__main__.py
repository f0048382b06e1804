# SPDX-License-Identifier: Apache-2.0
"""Runs a component by name: python3 -m gust MODULE:CLASS. Standard output is redirected before the module is imported."""

from __future__ import annotations

import importlib
import sys

from . import _process
from ._components import Component

USAGE = "usage: python3 -m gust MODULE:CLASS\n\nRuns a spout or bolt. Use this as the command of a component in a topology."


def load(name: str) -> Component:
    """Creates the component that MODULE:CLASS names."""
    module, _, attribute = name.partition(":")
    component = getattr(importlib.import_module(module), attribute)()
    if not isinstance(component, Component):
        raise TypeError(f"{name} is not a subclass of gust.Spout, gust.Bolt, gust.BatchBolt or gust.StatefulBolt")
    return component


def main(arguments: list[str]) -> int:
    if arguments in (["-h"], ["--help"]):
        print(USAGE)
        return 0
    if len(arguments) != 1 or ":" not in arguments[0]:
        print(USAGE, file=sys.stderr)
        return 2
    return _process.run(lambda: load(arguments[0]))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
