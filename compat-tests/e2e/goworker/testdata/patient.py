# SPDX-License-Identifier: Apache-2.0
"""A bolt with the ailment that the conf names in test.ailment."""

import time

import storm


class Patient(storm.Bolt):
    def initialize(self, conf, context):
        self.ailment = conf["test.ailment"]
        if self.ailment == "initialize":
            raise KeyError("no such model")

    def process(self, tup):
        if self.ailment == "slow":
            time.sleep(0.05)
        if self.ailment != "keeps":
            storm.ack(tup)


Patient().run()
