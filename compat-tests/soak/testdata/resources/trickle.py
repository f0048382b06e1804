# SPDX-License-Identifier: Apache-2.0
"""A slow spout that appends a byte to its topology's file for each ack."""

import os
import time

import storm


class Trickle(storm.Spout):
    def initialize(self, conf, context):
        path = os.path.join(conf["test.out"], conf["topology.name"])
        self.acks = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
        self.number = 0

    def nextTuple(self):
        time.sleep(1)
        self.number += 1
        storm.emit([self.number], id=self.number)

    def ack(self, id):
        os.write(self.acks, b".")


Trickle().run()
