# SPDX-License-Identifier: Apache-2.0
"""A worker in miniature, which speaks plain multilang as Storm's Java workers do."""

import json
import os
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest

PACKAGE = Path(__file__).parents[1]
CONTEXT = {
    "taskid": 2,
    "componentid": "it",
    "task->component": {"1": "source", "2": "it"},
    "stream->outputfields": {"default": ["word"]},
    "source->stream->fields": {"source": {"default": ["word"]}},
}


class Child:
    def __init__(self, directory, source, command, conf, env):
        (directory / "it.py").write_text(textwrap.dedent(source))
        env = {**os.environ, "PYTHONPATH": str(PACKAGE), **env}
        env.pop("PYTHONUNBUFFERED", None)
        self.process = subprocess.Popen([sys.executable, *command], cwd=directory, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.write({"conf": {"topology.name": "test", **conf}, "pidDir": str(directory), "context": CONTEXT})
        assert self.read() == {"pid": self.process.pid}
        assert (directory / str(self.process.pid)).exists()

    def write(self, *messages):
        self.process.stdin.write(b"".join(json.dumps(message).encode() + b"\nend\n" for message in messages))
        self.process.stdin.flush()

    def send(self, *words):
        """Sends tuples whose ids are their values."""
        self.write(*({"id": word, "comp": "source", "stream": "default", "task": 1, "tuple": [word]} for word in words))

    def beat(self):
        self.write({"id": "0", "comp": None, "stream": "__heartbeat", "task": -1, "tuple": []})

    def read(self):
        """Returns the next message, or None at the end of the output."""
        text = b""
        for line in self.process.stdout:
            if line == b"end\n":
                return json.loads(text)
            text += line
        return None

    def until(self, command):
        """Returns the messages up to and including the next one with a command."""
        messages = []
        while not messages or messages[-1]["command"] != command:
            message = self.read()
            assert message is not None, f"the output ended without {command}: {messages}"
            messages.append(message)
        return messages

    def rest(self):
        return list(iter(self.read, None))


@pytest.fixture
def start(tmp_path):
    """Starts the class It of a source text."""
    children = []

    def start(source, command=("-m", "gust", "it:It"), conf=None, **env):
        children.append(Child(tmp_path, source, command, conf or {}, env))
        return children[-1]

    yield start
    for child in children:
        child.process.kill()
        child.process.wait()
