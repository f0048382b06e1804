// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.demo;

import java.nio.file.Path;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.tuple.Fields;

/** An endless word count that uses only Storm's own API. Its tasks write their results into a directory. */
public final class WordCount {
    private WordCount() {
    }

    /** Submits the topology. The arguments are its name and the directory for the results. */
    public static void main(String[] args) throws Exception {
        if (args.length != 2) {
            throw new IllegalArgumentException("usage: NAME DIRECTORY");
        }
        String results = Path.of(args[1]).toAbsolutePath().toString();
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("sentences", new SentenceSpout(results), 1);
        builder.setBolt("split", new SplitBolt(), 2).shuffleGrouping("sentences");
        builder.setBolt("count", new CountBolt(results), 2).fieldsGrouping("split", new Fields("word"));
        Config conf = new Config();
        conf.setMaxSpoutPending(100);
        StormSubmitter.submitTopology(args[0], conf, builder.createTopology());
    }
}
