// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.concurrent.TimeUnit;
import org.apache.storm.Config;
import org.apache.storm.bolt.JoinBolt;
import org.apache.storm.topology.BoltDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseWindowedBolt;
import org.apache.storm.topology.base.BaseWindowedBolt.Count;
import org.apache.storm.topology.base.BaseWindowedBolt.Duration;
import org.apache.storm.tuple.Fields;
import org.gust.compat.catalogue.Acks;
import org.gust.compat.catalogue.Notes;
import org.gust.compat.catalogue.StepSpout;
import org.gust.compat.catalogue.Windows;
import org.gust.compat.part.PythonSplitBolt;
import org.gust.compat.part.ResidueGrouping;

/**
 * What public topologies do, each in a bolt of its own. The lines of each bolt depend neither on timing nor on where the tasks run. The topology
 * reads {@link StepSpout}, and the topic {@code sentences} of the broker in {@code compat.kafka}.
 */
public final class Catalogue {
    private static final String ROWS = "rows";
    private static final Duration TWO_SECONDS = Duration.seconds(2);

    private Catalogue() {}

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.put(Config.TOPOLOGY_MAX_SPOUT_PENDING, 20_000);
        job.conf.put(Config.TOPOLOGY_STATE_CHECKPOINT_INTERVAL, 200);
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout(ROWS, new StepSpout(), 2);
        builder.setSpout("kafka", BenchFast.kafka(job.given("compat.kafka", ""), args[0]));
        builder.setBolt("records", new Notes.Values("partition", "offset", "value")).shuffleGrouping("kafka");
        addGroupings(builder);
        addAcks(builder);
        addWindows(builder);
        builder.setBolt("python", new PythonSplitBolt()).shuffleGrouping(ROWS, StepSpout.SENTENCES);
        builder.setBolt("words", new Notes.Values("index", "position", "word")).shuffleGrouping("python");
        job.submit(builder.createTopology());
    }

    private static void addGroupings(TopologyBuilder builder) {
        Fields key = new Fields("key");
        builder.setBolt("shuffle", new Notes.Values("row")).setNumTasks(2).shuffleGrouping(ROWS);
        builder.setBolt("local", new Notes.Values("row")).setNumTasks(2).localOrShuffleGrouping(ROWS);
        builder.setBolt("none", new Notes.Values("row")).setNumTasks(2).noneGrouping(ROWS);
        routed(builder, "fields").fieldsGrouping(ROWS, key);
        routed(builder, "partial").partialKeyGrouping(ROWS, key);
        routed(builder, "all").allGrouping(ROWS);
        routed(builder, "global").globalGrouping(ROWS);
        routed(builder, "custom").customGrouping(ROWS, new ResidueGrouping());
        routed(builder, StepSpout.DIRECT).directGrouping(ROWS, StepSpout.DIRECT);
    }

    private static BoltDeclarer routed(TopologyBuilder builder, String id) {
        return builder.setBolt(id, new Notes.Route()).setNumTasks(3);
    }

    private static void addAcks(TopologyBuilder builder) {
        builder.setBolt("relay", new Acks.Unanchored(), 2).localOrShuffleGrouping(ROWS);
        builder.setBolt("unanchored", new Acks.Never()).shuffleGrouping("relay");
        builder.setBolt("untracked", new Acks.Never()).shuffleGrouping(ROWS, StepSpout.UNTRACKED);
        builder.setBolt("failing", new Acks.FailsOnce()).shuffleGrouping(ROWS, StepSpout.REPLAYED);
        builder.setBolt("batch", new Acks.InBatches(600)).shuffleGrouping(ROWS, StepSpout.HELD);
        builder.setBolt("thread", new Acks.FromThread()).shuffleGrouping(ROWS, StepSpout.HELD);
        builder.setBolt("tick", new Acks.OnTick()).shuffleGrouping(ROWS, StepSpout.HELD).addConfiguration(Config.TOPOLOGY_TICK_TUPLE_FREQ_SECS, 1);
        builder.setBolt("stateful", new Notes.Counts()).setNumTasks(2).fieldsGrouping(ROWS, StepSpout.HELD, new Fields("key"));
    }

    private static void addWindows(TopologyBuilder builder) {
        Duration brief = new Duration(500, TimeUnit.MILLISECONDS);
        builder.setBolt("count-tumbling", new Windows.Sizes().withTumblingWindow(Count.of(400))).globalGrouping(ROWS, StepSpout.HELD);
        builder.setBolt("count-sliding", new Windows.Sizes().withWindow(Count.of(600), Count.of(100))).globalGrouping(ROWS, StepSpout.HELD);
        builder.setBolt("clock-tumbling", new Windows.AllRows().withTumblingWindow(brief)).globalGrouping(ROWS, StepSpout.HELD);
        builder.setBolt("clock-sliding", new Windows.NewRows().withWindow(TWO_SECONDS, brief)).globalGrouping(ROWS, StepSpout.HELD);
        builder.setBolt("event-tumbling", byEventTime(new Windows.Contents().withTumblingWindow(TWO_SECONDS))).globalGrouping(ROWS, StepSpout.LEFT);
        builder.setBolt("event-sliding", byEventTime(new Windows.Contents().withWindow(Duration.seconds(4), TWO_SECONDS)))
                .globalGrouping(ROWS, StepSpout.LEFT);
        JoinBolt join = new JoinBolt(JoinBolt.Selector.STREAM, StepSpout.LEFT, "row").join(StepSpout.RIGHT, "row", StepSpout.LEFT)
                .select("left:row, right:key");
        builder.setBolt("join", byEventTime(join.withTumblingWindow(TWO_SECONDS)))
                .globalGrouping(ROWS, StepSpout.LEFT).globalGrouping(ROWS, StepSpout.RIGHT);
        builder.setBolt("joined", new Notes.Values("left:row", "right:key")).shuffleGrouping("join");
    }

    private static BaseWindowedBolt byEventTime(BaseWindowedBolt bolt) {
        return bolt.withTimestampField("time").withLag(TWO_SECONDS).withWatermarkInterval(Duration.of(100));
    }
}
