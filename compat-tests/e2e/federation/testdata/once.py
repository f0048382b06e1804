# SPDX-License-Identifier: Apache-2.0
#
# Counts each row once, by keeping its number in the same keyed state as the count. After a commit it notes the count and how many rows came again.
import os

import storm
from gust_state import for_bolt


class Once(storm.Bolt):
    def initialize(self, conf, context):
        self.state, self.held = for_bolt(conf, context), []
        self.notes = open(os.path.join(conf["test.out"], "once"), "a", buffering=1)

    def process(self, tup):
        if tup.stream != "__tick":
            row = f"row{tup.values[1]}"
            total = "again" if self.state.get(row, 0) else "count"
            self.state.put(total, self.state.get(total, 0) + 1)
            self.state.put(row, 1)
            self.held.append(tup)
            return
        self.state.commit()
        self.notes.write(f"{self.state.get('count', 0)} {self.state.get('again', 0)}\n")
        for held in self.held:
            storm.ack(held)
        self.held = []


Once().run()
