// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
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
import org.apache.storm.utils.Utils;
import org.apache.storm.utils.VersionInfo;

/**
 * A topology that uses only what every Storm release since 1.2 has. After each ack, its spout writes the worker's version of Storm
 * to a file. The arguments are the topology's name and that file.
 */
public final class Acking {
    private Acking() {
    }

    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("numbers", new Numbers(args[1]));
        builder.setBolt("sink", new Sink()).shuffleGrouping("numbers");
        Config conf = new Config();
        conf.setMaxSpoutPending(1);
        StormSubmitter.submitTopology(args[0], conf, builder.createTopology());
    }

    private static final class Numbers extends BaseRichSpout {
        private static final long serialVersionUID = 1;

        private final String file;
        private transient SpoutOutputCollector collector;
        private long next;

        Numbers(String file) {
            this.file = file;
        }

        @Override
        @SuppressWarnings("rawtypes") // Storm 1 declares the raw type.
        public void open(Map conf, TopologyContext context, SpoutOutputCollector output) {
            collector = output;
        }

        @Override
        public void nextTuple() {
            Utils.sleep(100);
            next++;
            collector.emit(new Values(next), next);
        }

        @Override
        public void ack(Object id) {
            try {
                Files.write(Paths.get(file), VersionInfo.getVersion().getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("number"));
        }
    }

    private static final class Sink extends BaseBasicBolt {
        private static final long serialVersionUID = 1;

        @Override
        public void execute(Tuple input, BasicOutputCollector collector) {
            // The base class acks the tuple.
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            // It emits nothing.
        }
    }
}
