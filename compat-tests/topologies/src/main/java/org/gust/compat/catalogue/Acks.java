// SPDX-License-Identifier: Apache-2.0

package org.gust.compat.catalogue;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.utils.TupleUtils;

/** The ways in which bolts ack. Each writes a row when it is done with it. */
public final class Acks {
    private Acks() {}

    /** Passes rows on without an anchor. */
    public static final class Unanchored extends Notes.Base {
        @Override
        public void execute(Tuple tuple) {
            collector.emit(List.<Tuple>of(), List.of(tuple.getValueByField("row")));
            finish(tuple);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("row"));
        }
    }

    /** Never acks, which Storm allows for untracked tuples. */
    public static final class Never extends Notes.Base {
        @Override
        public void execute(Tuple tuple) {
            ledger.line(tuple.getValueByField("row"));
        }
    }

    /** Fails every seventh row once. */
    public static final class FailsOnce extends Notes.Base {
        private final Set<Integer> failed = new HashSet<>();

        @Override
        public void execute(Tuple tuple) {
            int row = tuple.getIntegerByField("row");
            boolean fails = row % 7 == 0 && failed.add(row);
            if (fails) {
                collector.fail(tuple);
            } else {
                finish(tuple);
            }
        }
    }

    /** Acks when a batch is full. */
    public static final class InBatches extends Notes.Base {
        private final int size;
        private final List<Tuple> batch = new ArrayList<>();

        public InBatches(int size) {
            this.size = size;
        }

        @Override
        public void execute(Tuple tuple) {
            batch.add(tuple);
            if (batch.size() == size) {
                batch.forEach(this::finish);
                batch.clear();
            }
        }
    }

    /** Acks on each tick. */
    public static final class OnTick extends Notes.Base {
        private final List<Tuple> batch = new ArrayList<>();

        @Override
        public void execute(Tuple tuple) {
            if (TupleUtils.isTick(tuple)) {
                batch.forEach(this::finish);
                batch.clear();
            } else {
                batch.add(tuple);
            }
        }
    }

    /** Acks later, from the thread of a timer. */
    public static final class FromThread extends Notes.Base {
        @Override
        public void execute(Tuple tuple) {
            CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS, Runnable::run).execute(() -> finish(tuple));
        }
    }
}
