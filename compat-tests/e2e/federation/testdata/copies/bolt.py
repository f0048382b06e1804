# SPDX-License-Identifier: Apache-2.0
#
# The bolt for the merge that its component is named after. It knows nothing of copies; the file that it leaves shows that it has run.
import os
import time
import storm

FOLDS = {"sum": lambda a, b: a + b, "min": min, "max": max}


class Bolt(storm.BasicBolt):
    def initialize(self, conf, context):
        self.name, self.totals = context["componentid"], {}
        self.slow = os.path.join(conf["test.out"], "slow")
        open(os.path.join(conf["test.out"], "ran.%s.%d" % (self.name, context["taskid"])), "w").close()

    def process(self, tup):
        assert (tup.component, tup.stream) == ("rows", "default")
        key, n, value = tup.values
        if self.name in FOLDS:
            self.totals[key] = FOLDS[self.name](self.totals[key], value) if key in self.totals else value
            storm.emit([key, self.totals[key]])
            return
        if self.name == "concat" and os.path.exists(self.slow):
            time.sleep(0.01)
        for i in range(n % 3):
            storm.emit([key, 3 * n + i])


Bolt().run()
