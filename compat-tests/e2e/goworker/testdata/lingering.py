# SPDX-License-Identifier: Apache-2.0
"""A bolt that needs five seconds to end, and then notes the time to end that its conf has."""

import signal
import time
from pathlib import Path

import storm


class Lingering(storm.BasicBolt):
    def initialize(self, conf, context):
        self.conf = conf
        signal.signal(signal.SIGTERM, self.end)

    def end(self, *_):
        time.sleep(5)
        Path(self.conf["test.out"], "ended").write_text(str(self.conf["supervisor.worker.shutdown.sleep.secs"]))
        raise SystemExit


bolt = Lingering()
try:
    bolt.run()
finally:
    bolt.end()
