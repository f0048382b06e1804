// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import org.apache.storm.trident.TridentState;
import org.apache.storm.trident.TridentTopology;
import org.apache.storm.trident.operation.builtin.Count;
import org.apache.storm.trident.operation.builtin.FilterNull;
import org.apache.storm.trident.operation.builtin.MapGet;
import org.apache.storm.trident.operation.builtin.Sum;
import org.apache.storm.trident.testing.FixedBatchSpout;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.trident.testing.Split;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Values;

/**
 * Counts the words of "red red green" and "red blue". The DRPC function that has the topology's name returns the
 * sum of the counts of its words.
 */
public final class DrpcTrident {
    private DrpcTrident() {
    }

    @SuppressWarnings("unchecked") // FixedBatchSpout takes generic varargs
    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.setMaxSpoutPending(10);
        Fields word = new Fields("word");
        Fields count = new Fields("count");
        Fields sentence = new Fields("sentence");
        TridentTopology topology = new TridentTopology();
        TridentState counts = topology
            .newStream(args[0], new FixedBatchSpout(sentence, 2, new Values("red red green"), new Values("red blue")))
            .each(sentence, new Split(), word)
            .groupBy(word)
            .persistentAggregate(new MemoryMapState.Factory(), new Count(), count)
            .parallelismHint(2);
        topology.newDRPCStream(args[0])
            .each(new Fields("args"), new Split(), word)
            .groupBy(word)
            .stateQuery(counts, word, new MapGet(), count)
            .each(count, new FilterNull())
            .aggregate(count, new Sum(), new Fields("sum"));
        job.submit(topology.build());
    }
}
