# SPDX-License-Identifier: Apache-2.0
"""A spout with pystorm whose emits cannot be written. It emits the ids that fail."""

from pystorm import Spout


class Ids(Spout):
    def next_tuple(self):
        bad = [{"a": object(), "id": "decoy", "need_task_ids": False}]
        self.emit(bad, tup_id="direct", stream="default", direct_task=7, need_task_ids=True)
        for tup_id in (None, -7, 2**40, 1.5, True, "7", "it's", "'\"\\\n\xa0\u00e9"):
            self.emit(bad, tup_id=tup_id, need_task_ids=True)
        assert self.emit(["last"], need_task_ids=True), "an answer too many"

    def fail(self, tup_id):
        self.emit([tup_id])


Ids().run()
