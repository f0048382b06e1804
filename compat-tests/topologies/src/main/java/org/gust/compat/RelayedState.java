// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.gust.compat.part.IdsBolt;
import org.gust.compat.part.OffsetSpout;

/** A stateless bolt before a stateful one. Of two workers with one acker, one gets only that acker and the stateless bolt. */
public final class RelayedState {
    private RelayedState() {
    }

    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("numbers", new OffsetSpout());
        builder.setBolt("middle", new Relay()).shuffleGrouping("numbers");
        builder.setBolt("ids", new IdsBolt()).shuffleGrouping("middle");
        Job.of(args).submit(builder.createTopology());
    }

    private static final class Relay extends BaseBasicBolt {
        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            collector.emit(new Values(tuple.getValueByField("number")));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("number"));
        }
    }
}
