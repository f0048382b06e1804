// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;

/** Keeps unique ids in a bolt's field, and reports each acked one over UDP, for tests that cannot read the workers' files. */
public final class ReportedIds {
    private ReportedIds() {
    }

    /** The arguments are the topology's name, and the host and the port for the reports. */
    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("ids", new Ids(args[0], new InetSocketAddress(args[1], Integer.parseInt(args[2]))));
        builder.setBolt("keep", new Keep(), 2).fieldsGrouping("ids", new Fields("id"));
        StormSubmitter.submitTopology(args[0], new Config(), builder.createTopology());
    }

    static final class Ids extends BaseRichSpout {
        private static final long PAUSE_MILLIS = 20;
        private final String name;
        private final InetSocketAddress receiver;
        private transient SpoutOutputCollector out;
        private transient DatagramChannel reports;
        private transient long last;

        Ids(String name, InetSocketAddress receiver) {
            this.name = name;
            this.receiver = receiver;
        }

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            out = collector;
            try {
                reports = DatagramChannel.open();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void nextTuple() {
            long now = System.currentTimeMillis();
            if (now - last >= PAUSE_MILLIS) {
                last = now;
                out.emit(new Values("id" + now), "id" + now);
            }
        }

        @Override
        public void ack(Object id) {
            try {
                reports.send(ByteBuffer.wrap((name + " " + id).getBytes(StandardCharsets.UTF_8)), receiver);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("id"));
        }
    }

    static final class Keep extends BaseBasicBolt {
        private final Map<String, Integer> seen = new HashMap<>();

        @Override
        public void execute(Tuple input, BasicOutputCollector collector) {
            seen.merge(input.getString(0), 1, Integer::sum);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
        }
    }
}
