// SPDX-License-Identifier: Apache-2.0

import io.github.guststream.stream.StreamBolt;
import io.github.guststream.stream.StreamSpout;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.tuple.Fields;

/** Prints the fields that the spout of a named stream declares in a topology. */
public final class Streams {
    private Streams() {}

    public static void main(String[] args) {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("in", new StreamSpout("eu/trades", new Fields("price")));
        builder.setBolt("out", new StreamBolt("copied")).shuffleGrouping("in");
        System.out.println(builder.createTopology().get_spouts().get("in").get_common().get_streams());
    }
}
