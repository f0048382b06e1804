// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.storm.topology.IRichSpout;
import org.apache.storm.topology.TopologyBuilder;
import org.gust.compat.part.PlainJsonCount;
import org.gust.compat.part.PlainWordCount;

/**
 * What the measurements of the fast path submit beside {@link BenchFields} and {@link BenchTrident}: a JSON job with {@code bench.executors} for
 * each bolt, or with {@code bench.kafka} a word count from that broker's topic {@code sentences}.
 */
public final class BenchFast {
    private BenchFast() {}

    public static void main(String[] args) throws Exception {
        Map<String, String> given = Stream.of(args).skip(2).map(arg -> arg.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1], (first, last) -> last));
        TopologyBuilder builder = given.containsKey("bench.kafka") ? PlainWordCount.builder(kafka(given.get("bench.kafka"), args[0]))
                : PlainJsonCount.builder(Integer.parseInt(given.getOrDefault("bench.executors", "2")));
        Job.of(args).submit(builder.createTopology());
    }

    /** This JAR is compiled without storm-kafka-client. */
    static IRichSpout kafka(String broker, String group) throws ReflectiveOperationException {
        Class<?> config = Class.forName("org.apache.storm.kafka.spout.KafkaSpoutConfig");
        Object builder = config.getMethod("builder", String.class, String[].class).invoke(null, broker, new String[] {"sentences"});
        builder.getClass().getMethod("setProp", String.class, Object.class).invoke(builder, "group.id", group);
        // The spout keeps every acked offset until it commits, which at these rates would fill the heap in the default 30 s.
        builder.getClass().getMethod("setOffsetCommitPeriodMs", long.class).invoke(builder, 1000L);
        Object built = builder.getClass().getMethod("build").invoke(builder);
        return (IRichSpout) Class.forName("org.apache.storm.kafka.spout.KafkaSpout").getConstructor(config).newInstance(built);
    }
}
