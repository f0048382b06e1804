// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.topology.FailedException;
import org.apache.storm.trident.TridentTopology;
import org.apache.storm.trident.operation.BaseFilter;
import org.apache.storm.trident.operation.ReducerAggregator;
import org.apache.storm.trident.operation.TridentOperationContext;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.trident.tuple.TridentTuple;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Values;
import org.gust.compat.part.BatchSpout;
import org.gust.compat.part.Ledger;

/**
 * Sends each key once in every batch, so that an exact state counts as many batches as the txid says. The ledger {@code totals} has the key,
 * the txid and the count of each update.
 */
public final class TridentTotals {
    private static final int KEYS = 8;

    private TridentTotals() {
    }

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.setNumWorkers(2);
        job.conf.setMaxSpoutPending(3);
        job.conf.put(Config.TOPOLOGY_TRIDENT_BATCH_EMIT_INTERVAL_MILLIS, 50);
        TridentTopology topology = new TridentTopology();
        topology.newStream("totals", new BatchSpout(Integer.MAX_VALUE, KEYS, new Fields("key", "txid"), i -> new Values("key" + i % KEYS, i / KEYS + 1)))
            .groupBy(new Fields("key"))
            .persistentAggregate(new MemoryMapState.Factory(), new Fields("txid"), new InPlace(), new Fields("total"))
            .parallelismHint(2)
            .newValuesStream()
            .filter(new Record());
        job.submit(topology.build());
    }

    /** It is not serializable, as the values of a MemoryMapState need not be. */
    private static final class Total {
        private int txid;
        private int batches;
    }

    private static final class InPlace implements ReducerAggregator<Total> {
        @Override
        public Total init() {
            return new Total();
        }

        @Override
        public Total reduce(Total total, TridentTuple tuple) {
            total.txid = tuple.getInteger(0);
            total.batches++;
            return total;
        }
    }

    /** Fails some batches in the middle of one partition's update, while the other partition commits them. */
    private static final class Record extends BaseFilter {
        private transient Ledger ledger;
        private int partition;
        private int failed;

        @Override
        public void prepare(Map<String, Object> conf, TridentOperationContext context) {
            partition = context.getPartitionIndex();
            ledger = Ledger.open(conf, "totals", partition);
        }

        @Override
        public boolean isKeep(TridentTuple tuple) {
            Total total = (Total) tuple.get(1);
            ledger.line(tuple.get(0), total.txid, total.batches);
            if (total.txid % 7 == partition && total.txid != failed) {
                failed = total.txid;
                throw new FailedException("the first attempt of batch " + failed + " fails");
            }
            return true;
        }
    }
}
