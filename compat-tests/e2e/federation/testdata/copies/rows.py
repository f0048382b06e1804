# SPDX-License-Identifier: Apache-2.0
#
# Emits numbered rows up to the size of the file "limit", each until it is acked; "acked" has a byte for each. Four of five have the key "hot".
import os
import storm


class Rows(storm.Spout):
    def initialize(self, conf, context):
        self.dir, self.next, self.again, self.acked = conf["test.out"], 0, [], 0

    def nextTuple(self):
        if self.again:
            n = self.again.pop(0)
        elif self.next < os.path.getsize(os.path.join(self.dir, "limit")):
            n, self.next = self.next, self.next + 1
        else:
            return
        storm.emit(["hot" if n % 5 else "cold%d" % (n % 35), n, n * 7919 % 100003], id=n)

    def ack(self, n):
        with open(os.path.join(self.dir, "acked"), "a") as out:
            out.write(".")

    def fail(self, n):
        self.again.append(n)


Rows().run()
