# SPDX-License-Identifier: Apache-2.0
"""A bolt that keeps the lines of "events" in its state and passes them on, and passes on each line of "rules" with its own task."""

from typing import Any

import storm
from gust_state import for_bolt


class Keep(storm.BasicBolt):
    def initialize(self, conf: dict[str, Any], context: dict[str, Any]) -> None:
        self.state = for_bolt(conf, context)
        self.zone = conf["test.zone"]
        tasks = sorted(int(task) for task, component in context["task->component"].items() if component == "keep")
        self.index = tasks.index(context["taskid"])

    def process(self, tup: storm.Tuple) -> None:
        line = tup.values[0]
        if tup.component == "rules":
            storm.emit([f"{line} at {self.zone}/{self.index}"])
        else:
            self.state.put(line, self.zone)
            self.state.commit()
            storm.emit([f"{line} in {self.zone}"])


Keep().run()
