# SPDX-License-Identifier: Apache-2.0
"""Plays a component's part of conversation.json without a library, and notes what it receives in the files COMPONENT-TASK.KIND."""

from __future__ import annotations

import json
import os
import signal
import time
from collections import deque
from typing import Any

END = b"\nend\n"


class Player:
    def __init__(self) -> None:
        self.name = ""
        self.buffer = b""
        self.waiting: deque[Any] = deque()  # the tuples that have arrived ahead of task ids
        self.noted: set[tuple[str, str]] = set()
        hello = self.receive()
        self.conf, self.context = hello["conf"], hello["context"]
        self.name = f"{self.context['componentid']}-{self.context['taskid']}"
        signal.signal(signal.SIGTERM, self.end)
        self.context["streams"].sort()
        self.note("start", {"keys": sorted(hello), "context": self.context, "values": self.conf["test.values"]})
        open(os.path.join(hello["pidDir"], str(os.getpid())), "w").close()
        self.send(json.dumps({"pid": os.getpid()}))

    def end(self, *_: object) -> None:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        self.note("end", "SIGTERM")
        os._exit(0)

    def note(self, kind: str, value: Any) -> None:
        with open(os.path.join(self.conf["test.notes"], f"{self.name}.{kind}"), "a") as file:
            file.write(json.dumps(value, sort_keys=True) + "\n")

    def note_once(self, kind: str, value: Any) -> None:
        """Notes a message whose frequency depends on time."""
        key = (kind, json.dumps(value, sort_keys=True))
        if key not in self.noted:
            self.noted.add(key)
            self.note(kind, value)

    def send(self, text: str) -> None:
        data = text.encode() + END
        while data:
            data = data[os.write(1, data) :]

    def receive(self) -> Any:
        while END not in self.buffer:
            if self.buffer and self.name:  # Only the handshake is too large for one write.
                self.note_once("cuts", "a read has ended inside a message")
            data = os.read(0, 1 << 20)
            if not data:
                raise EOFError
            self.buffer += data
        text, _, self.buffer = self.buffer.partition(END)
        return json.loads(text)

    def read(self) -> Any:
        """Receives a message, and notes it if it is a list of task ids."""
        message = self.receive()
        if isinstance(message, list):
            self.note("tasks", message)
        return message

    def next_object(self) -> dict[str, Any]:
        message = self.waiting.popleft() if self.waiting else self.read()
        while isinstance(message, list):
            message = self.read()
        return message

    def play(self, turn: list[dict[str, Any]], tuple_id: str = "") -> None:
        for step in turn:
            if step["holds"]:
                self.hold()
            text = step["text"].replace("$ID", tuple_id)
            if step["target"]:
                text = text.replace('"$TASK"', str(self.task_of(step["target"]) + self.conf["test.task.offset"]))
            self.send(text)
            while step["waits"] and not isinstance(message := self.read(), list):
                self.waiting.append(message)

    def task_of(self, component: str) -> int:
        return max(int(task) for task, name in self.context["task->component"].items() if name == component)

    def hold(self) -> None:
        """Reads nothing until the test lets it go on, so that a backlog fills the pipe."""
        self.note("progress", "holds")
        while not os.path.exists(os.path.join(self.conf["test.notes"], "resume")):
            time.sleep(0.02)

    def run_spout(self, turns: deque[Any]) -> None:
        while True:
            message = self.next_object()
            if message["command"] in ("ack", "fail"):
                self.note("answers", message)
            elif message["command"] != "next":
                self.note("commands", message)
            elif turns:
                self.note_once("polls", message)
                self.play(turns.popleft())
            else:
                self.note_once("polls", message)
                self.note_once("progress", "has played")
                time.sleep(0.01)
            self.send('{"command": "sync"}')

    def run_bolt(self, turns: deque[Any]) -> None:
        while True:
            message = self.next_object()
            shown = {**message, "id": type(message["id"]).__name__}
            if message["stream"] == "__heartbeat":
                self.note_once("polls", shown)
                self.send('{"command": "sync"}')
                continue
            self.note("tuples", shown)
            if turns:
                self.play(turns.popleft(), message["id"])
            else:
                self.send(json.dumps({"command": "ack", "id": message["id"]}))


def main() -> None:
    player = Player()
    component = player.context["componentid"]
    with open("conversation.json", encoding="utf-8") as file:
        turns = deque(json.load(file).get(component, []))
    try:
        if component == "source":
            player.run_spout(turns)
        else:
            player.run_bolt(turns)
    except (EOFError, BrokenPipeError):
        time.sleep(60)  # The pipes may close before the signal arrives.


main()
