// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import org.apache.storm.Config;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.tuple.Fields;
import org.gust.compat.part.RateSpout;
import org.gust.compat.part.WordStateBolt;

/** A word count in keyed state, with Storm's default of a checkpoint a second: what measurements of state submit. */
public final class BenchState {
    private BenchState() {
    }

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.remove(Config.TOPOLOGY_MAX_SPOUT_PENDING); // tuples are acked at checkpoints only
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("spout", new RateSpout(), 1);
        builder.setBolt("count", new WordStateBolt(), job.given("bench.tasks", 1L)).fieldsGrouping("spout", new Fields("value"));
        job.submit(builder.createTopology());
    }
}
