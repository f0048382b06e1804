// SPDX-License-Identifier: Apache-2.0

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.storm.Config;
import org.apache.storm.LocalCluster;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseRichBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;

/**
 * The job of examples/ysb for Apache Storm, in one worker and without acks or checkpoints. The arguments are the milliseconds to measure
 * and the keys. The spouts filter and look up, as Flink's chained operators do, and the bolts count.
 */
public final class StormYsb {
    private static final LongAdder COUNTED = new LongAdder();
    private static final int REPORT_EVERY = 1024;

    private StormYsb() {}

    public static void main(String[] args) throws Exception {
        long keys = Long.parseLong(args[1]);
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("events", new Events(keys), 2);
        builder.setBolt("counts", new Counts(), 2).fieldsGrouping("events", new Fields("key"));
        Config conf = new Config();
        conf.setNumAckers(0);
        conf.put(Config.TOPOLOGY_PRODUCER_BATCH_SIZE, 1000);
        conf.put(Config.TOPOLOGY_STATS_SAMPLE_RATE, 0.001);
        conf.put(Config.TOPOLOGY_DISABLE_LOADAWARE_MESSAGING, true);
        new LocalCluster().submitTopology("ysb", conf, builder.createTopology());
        while (COUNTED.sum() == 0) {
            Thread.sleep(10);
        }
        Thread.sleep(Long.getLong("warmup.ms"));
        Stopwatch.start();
        long before = COUNTED.sum();
        Thread.sleep(Long.parseLong(args[0]));
        long counted = COUNTED.sum() - before;
        Stopwatch.stop();
        Stopwatch.print(keys > Ads.MAX_CAMPAIGNS ? counted : 3 * counted);
        Runtime.getRuntime().halt(0); // an orderly end of the cluster would take longer than the measurement
    }

    static final class Events extends BaseRichSpout {
        private static final long serialVersionUID = 1;
        private final long keys;
        private final HashMap<String, Long> campaigns;
        private transient Ads ads;
        private transient SpoutOutputCollector out;
        private long next;

        Events(long keys) {
            this.keys = keys;
            campaigns = Ads.campaigns(keys);
        }

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
            ads = new Ads(context.getThisTaskIndex(), keys, Ads.PER_MILLI);
            out = collector;
        }

        @Override
        public void nextTuple() {
            for (int i = 0; i < 100; i++) {
                Ads.Event e = ads.event(next++);
                if (keys > Ads.MAX_CAMPAIGNS) {
                    out.emit(new Values(e.user, e.time));
                } else if (e.type == Ads.VIEW) {
                    out.emit(new Values(campaigns.get(e.ad), e.time));
                }
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("key", "time"));
        }
    }

    static final class Counts extends BaseRichBolt {
        private static final long serialVersionUID = 1;
        /** The counts of the latest two windows. */
        private final TreeMap<Long, HashMap<Long, long[]>> windows = new TreeMap<>();
        private long seen;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {}

        @Override
        public void execute(Tuple tuple) {
            windows.computeIfAbsent(tuple.getLong(1) / 10_000, window -> new HashMap<>()).computeIfAbsent(tuple.getLong(0), key -> new long[1])[0]++;
            if (windows.size() > 2) {
                windows.pollFirstEntry();
            }
            if (++seen % REPORT_EVERY == 0) {
                COUNTED.add(REPORT_EVERY);
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
