// SPDX-License-Identifier: Apache-2.0

import io.github.guststream.stream.StreamBolt;
import io.github.guststream.stream.StreamSpout;
import java.util.Map;
import org.apache.storm.StormSubmitter;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;

/** Subscribes to eu/trades, doubles each price and publishes that, all in a Java worker. */
public final class Doubler extends BaseBasicBolt {
    @Override
    public void execute(Tuple t, BasicOutputCollector out) {
        out.emit(new Values(2 * t.getDoubleByField("price"), ((Number) t.getValueByField("n")).longValue()));
    }

    @Override
    public void declareOutputFields(OutputFieldsDeclarer declarer) {
        declarer.declare(new Fields("price", "n"));
    }

    public static void main(String[] args) throws Exception {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("in", new StreamSpout("eu/trades", new Fields("n", "price"), "--where=n>=0"), 2);
        builder.setBolt("double", new Doubler()).shuffleGrouping("in");
        builder.setBolt("out", new StreamBolt("doubled")).shuffleGrouping("double");
        StormSubmitter.submitTopology("doubler", Map.of("topology.max.spout.pending", 500), builder.createTopology());
    }
}
