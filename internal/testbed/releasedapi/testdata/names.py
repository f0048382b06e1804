# SPDX-License-Identifier: Apache-2.0
"""Prints the public names of modules, and the ways in which each can be called.

The arguments are the package's parent directory and the modules. The default is gust_state, whose names are printed without the module.
"""

import ast
import importlib
import inspect
import sys


def attributes(cls: type) -> set[str]:
    """Returns the public attributes that a class declares or assigns to self."""
    names = set(inspect.get_annotations(cls))
    for node in ast.walk(ast.parse(inspect.getsource(cls))):
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store) and ast.unparse(node.value) == "self":
            names.add(node.attr)
    return {name for name in names if not name.startswith("_")}


def describe(name, value):
    print(name)
    if inspect.isclass(value):
        for base in value.__mro__[1:-1]:
            if not base.__name__.startswith("_"):
                print(f"{name} is a {base.__name__}")
        for owner in value.__mro__:
            if owner.__module__.startswith("gust"):
                for attribute in attributes(owner):
                    print(f"{name}.{attribute}")
        for member, inner in inspect.getmembers(value):
            if getattr(inner, "__module__", None) == "typing":  # what Protocol adds differs between versions of Python
                continue
            if not member.startswith("_") and not hasattr(Exception, member) or member.endswith("__") and inspect.isfunction(inner):
                describe(f"{name}.{member}", inner)
    elif inspect.isfunction(value):
        parameters = list(inspect.signature(value).parameters.values())
        for position, parameter in enumerate(parameters):
            named = parameter.kind in (parameter.KEYWORD_ONLY, parameter.VAR_KEYWORD)
            print(f"{name} takes {parameter.name} " + ("by name" if named else f"at position {position}"))
        required = sum(p.default is p.empty and p.kind not in (p.VAR_POSITIONAL, p.VAR_KEYWORD) for p in parameters)
        for count in range(required, len(parameters) + 1):
            print(f"{name} needs no more than {count} arguments")


sys.path.insert(0, sys.argv[1])
for module in sys.argv[2:] or ["gust_state"]:
    package = importlib.import_module(module)
    for exported in package.__all__:
        describe(f"{module}.{exported}".removeprefix("gust_state."), getattr(package, exported))
