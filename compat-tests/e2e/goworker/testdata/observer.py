# SPDX-License-Identifier: Apache-2.0
"""As a bolt, acks nothing. As a spout, emits one tuple and, when that has timed out, reports what the worker gave it."""

import json
import os
import time

import storm

conf, context = storm.initComponent()
emitted = None
while True:
    message = storm.readCommand()
    if message.get("stream") == "__heartbeat":
        storm.sync()
    if "command" not in message:
        continue
    if message["command"] == "next" and emitted is None:
        emitted = time.monotonic()
        storm.sendMsgToParent({"command": "emit", "id": "1", "tuple": ["a"], "need_task_ids": False})
    elif message["command"] == "fail":
        seen = {
            "conf": conf,
            "context": context,
            "environment": dict(os.environ),
            "directory": os.getcwd(),
            "timedOutAfter": time.monotonic() - emitted,
        }
        path = os.path.join(conf["test.out"], conf["storm.id"])
        with open(path + ".new", "w") as file:
            json.dump(seen, file)
        os.rename(path + ".new", path)
    else:
        time.sleep(0.01)
    storm.sync()
