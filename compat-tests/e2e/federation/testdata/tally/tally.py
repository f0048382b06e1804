# SPDX-License-Identifier: Apache-2.0
"""A bolt that keeps the events of each key in its state, and writes that state to a file after each commit.

With test.fault: crash it cannot start. While the file "stuck" exists, a version with test.fault: fail fails every tuple.
"""

import json
import os
from typing import Any

import storm
from gust_state import for_bolt


class Tally(storm.Bolt):
    def initialize(self, conf: dict[str, Any], context: dict[str, Any]) -> None:
        self.fault = conf.get("test.fault")
        if self.fault == "crash":
            raise RuntimeError("this build is broken")
        self.state = for_bolt(conf, context)
        self.held: list[storm.Tuple] = []
        self.stuck = os.path.join(conf["test.out"], "stuck")
        self.notes = os.path.join(conf["test.out"], f"has.{conf['storm.id']}.{context['taskid']}")

    def process(self, tup: storm.Tuple) -> None:
        if tup.stream == "__tick":
            self.commit()
        elif self.fault == "fail" and os.path.exists(self.stuck):
            storm.fail(tup)
        else:
            event, key = tup.values
            self.state.put(key, [*self.state.get(key, []), event])
            self.held.append(tup)

    def commit(self) -> None:
        self.state.commit()
        with open(self.notes + ".new", "w") as notes:
            json.dump(dict(self.state.items()), notes)
        os.rename(self.notes + ".new", self.notes + ".json")
        for held in self.held:
            storm.ack(held)
        self.held = []


Tally().run()
