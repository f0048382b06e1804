// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.storm.topology.IBasicBolt;
import org.apache.storm.topology.TopologyBuilder;
import org.gust.compat.part.ManyKeys;
import org.gust.compat.part.PlainWordCount;
import org.gust.compat.part.RateSpout;
import org.gust.compat.part.Scans;
import org.gust.compat.part.StateShapes;

/**
 * What the measurements of field state submit. {@code bench.bolt} names one of the
 * {@link ManyKeys} or the {@link Scans}, and {@code bench.shape} names one of the {@link StateShapes}.
 * Without either, the topology is a {@link PlainWordCount}. {@code bench.keep=true} turns field state on.
 */
public final class BenchFields {
    private BenchFields() {}

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        List<String> given = List.of(args);
        if (given.contains("bench.keep=true")) {
            job.conf.put("gust.state.fields", Map.of("count", List.of("counts")));
            // These fields only pace a measurement.
            job.conf.put("gust.update.accepted", List.of("count/keys.added", "count/added", "count/measured", "count/restsUntil", "count/cpuBefore"));
        }
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("spout", new RateSpout());
        Map<String, IBasicBolt> bolts = new HashMap<>(Map.of("objects", new ManyKeys.ByObjects(), "builders", new ManyKeys.InBuilders(),
                "expire", new Scans.Expiring(), "sort", new Scans.Sorting()));
        bolts.putAll(Map.of("map", new ManyKeys.InHashMap(), "ordered", new ManyKeys.InLinkedHashMap(), "cells", new ManyKeys.InCells(),
                "lists", new ManyKeys.InLists(), "concurrent", new ManyKeys.InConcurrentMap(), "set", new ManyKeys.InSet()));
        IBasicBolt inField = bolts.get(job.given("bench.bolt", ""));
        if (inField != null) {
            builder.setBolt("count", inField).shuffleGrouping("spout");
        } else if (given.contains("bench.bolt=keyed")) {
            builder.setBolt("count", new ManyKeys.InKeyedState()).shuffleGrouping("spout");
        } else if (job.given("bench.shape", null) != null) {
            builder = StateShapes.builder(job.given("bench.shape", ""));
        } else {
            builder = PlainWordCount.builder();
        }
        job.submit(builder.createTopology());
    }
}
