// SPDX-License-Identifier: Apache-2.0

package org.gust.compat.catalogue;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.storm.hooks.BaseTaskHook;
import org.apache.storm.hooks.info.BoltAckInfo;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.base.BaseWindowedBolt;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.windowing.TupleWindow;
import org.gust.compat.part.Ledger;

/** Windowed bolts. Each writes only what its kind of window makes independent of timing. */
public final class Windows {
    private Windows() {}

    /** A windowed bolt with a ledger. */
    abstract static class Base extends BaseWindowedBolt {
        transient Ledger ledger;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            ledger = Ledger.open(conf, context);
        }
    }

    /** Writes the size of each window. */
    public static final class Sizes extends Base {
        @Override
        public void execute(TupleWindow window) {
            ledger.line(window.get().size());
        }
    }

    /** Writes each row when it first appears in a window. */
    public static final class NewRows extends Base {
        @Override
        public void execute(TupleWindow window) {
            window.getNew().forEach(tuple -> ledger.line(tuple.getValueByField("row")));
        }
    }

    /**
     * Writes each row that passes through a tumbling window on the clock. Storm stamps a tuple before it adds the tuple to the window. If the timer
     * fires in between, the tuple appears in no window, and Storm acks it with the next. Such a row is written at its ack.
     */
    public static final class AllRows extends Base {
        private transient Set<Tuple> shown;

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
            super.prepare(conf, context, collector);
            shown = ConcurrentHashMap.newKeySet();
            context.addTaskHook(new BaseTaskHook() {
                @Override
                public void boltAck(BoltAckInfo info) {
                    boolean wasShown = shown.remove(info.tuple);
                    if (!wasShown && info.tuple.contains("row")) { // Checkpoints are acked too.
                        ledger.line(info.tuple.getValueByField("row"));
                    }
                }
            });
        }

        @Override
        public void execute(TupleWindow window) {
            shown.addAll(window.get());
            window.get().forEach(tuple -> ledger.line(tuple.getValueByField("row")));
        }
    }

    /** Writes each row of each window, with the window's end. */
    public static final class Contents extends Base {
        @Override
        public void execute(TupleWindow window) {
            window.get().forEach(tuple -> ledger.line(window.getEndTimestamp(), tuple.getValueByField("row")));
        }
    }
}
