# SPDX-License-Identifier: Apache-2.0
#
# Counts tuples in its keyed state. At each tick it notes its worker and what its state says, commits, and acks.
import os

import storm
from gust_state import for_bolt


class Keep(storm.Bolt):
    def initialize(self, conf, context):
        self.state = for_bolt(conf, context)
        self.notes = open(os.path.join(conf["test.out"], "shell"), "a", buffering=1)
        self.held = []

    def process(self, tup):
        count = self.state.get("count", 0)
        if tup.stream != "__tick":
            self.state.put("count", count + 1)
            self.held.append(tup)
            return
        self.notes.write(f"{os.getppid()} {count}\n")
        self.state.commit()
        for held in self.held:
            storm.ack(held)
        self.held = []


Keep().run()
