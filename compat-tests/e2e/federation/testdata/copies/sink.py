# SPDX-License-Identifier: Apache-2.0
#
# Notes each tuple with its source.
import os
import storm


class Sink(storm.BasicBolt):
    def initialize(self, conf, context):
        self.out = open(os.path.join(conf["test.out"], "seen"), "a", buffering=1)

    def process(self, tup):
        self.out.write("%s/%s %s %d\n" % (tup.component, tup.stream, *tup.values))


Sink().run()
