// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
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

/**
 * Keeps unique ids in a bolt's field, and reports each acked one over UDP to the address in TEST_REPORTS, for tests that cannot read the
 * workers' files. Each tuple also changes a second field, which grows to TEST_MEGABYTES.
 */
public final class ReportedIds {
    private static final int TASKS = 2;

    private ReportedIds() {
    }

    /** Submits the topology "jar". An argument names a file with its number of workers. */
    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("ids", new Ids());
        builder.setBolt("keep", new Keep(), TASKS).fieldsGrouping("ids", new Fields("id"));
        builder.setBolt("large", new Large(), TASKS).fieldsGrouping("ids", new Fields("id"));
        Config conf = new Config();
        if (args.length > 0) {
            conf.setNumWorkers(Integer.parseInt(Files.readString(Path.of(args[0])).trim()));
        }
        StormSubmitter.submitTopology("jar", conf, builder.createTopology());
    }

    private static void report(Object what) {
        String[] address = System.getenv("TEST_REPORTS").split(":");
        byte[] text = ("jar " + what).getBytes(StandardCharsets.UTF_8);
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.send(new DatagramPacket(text, text.length, new InetSocketAddress(address[0], Integer.parseInt(address[1]))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static final class Ids extends BaseRichSpout {
        private static final long PAUSE_MILLIS = 20;
        private transient SpoutOutputCollector out;
        private transient long last;
        /** The tasks that each pending tuple went to, by its id. */
        private transient Map<Object, List<Integer>> receivers;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            out = collector;
            receivers = new HashMap<>();
        }

        @Override
        public void nextTuple() {
            long now = System.currentTimeMillis();
            if (now - last >= PAUSE_MILLIS) {
                last = now;
                String id = "id" + now;
                receivers.put(id, List.copyOf(out.emit(new Values(id), id)));
            }
        }

        @Override
        public void ack(Object id) {
            report(id);
            for (int task : receivers.remove(id)) {
                report("task " + task);
            }
        }

        @Override
        public void fail(Object id) {
            receivers.remove(id);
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

    /** Adds 500 kB with each tuple until it is full, and then changes one entry with each. */
    static final class Large extends BaseBasicBolt {
        private static final int VALUE_BYTES = 1000;
        private static final int STEP = 500;
        private static final String PADDING = new String(new char[VALUE_BYTES]).replace('\0', 'x');
        private final Map<Integer, String> values = new HashMap<>();

        @Override
        public void execute(Tuple input, BasicOutputCollector collector) {
            int entries = Integer.parseInt(System.getenv("TEST_MEGABYTES")) * (1_000_000 / VALUE_BYTES) / TASKS;
            int size = values.size();
            if (size >= entries) {
                String changed = input.getString(0);
                if (values.put(ThreadLocalRandom.current().nextInt(entries), changed + PADDING.substring(changed.length())) == null) {
                    report("wrong");
                }
                return;
            }
            if (size == 0) {
                report("empty");
            }
            for (int key = size; key < size + STEP; key++) {
                values.put(key, PADDING);
            }
            if (size + STEP >= entries) {
                report("full");
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
        }
    }
}
