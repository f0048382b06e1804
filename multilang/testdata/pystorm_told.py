# SPDX-License-Identifier: Apache-2.0
"""Splits sentences with pystorm, and logs where each word went. After each it makes an emit that cannot be written."""

from pystorm import Bolt


class Told(Bolt):
    def process(self, tup):
        for word in tup.values[0].split(" "):
            self.log("%s %s" % (word, self.emit([word], need_task_ids=True)))
        self.emit([b"caf\xe9"], anchors=[], need_task_ids=True)


Told().run()
