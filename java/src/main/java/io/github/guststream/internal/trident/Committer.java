// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import java.util.List;
import java.util.Map;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.FailedException;
import org.apache.storm.trident.planner.ProcessorContext;
import org.apache.storm.trident.planner.TridentProcessor;
import org.apache.storm.trident.planner.processor.TridentContext;
import org.apache.storm.trident.topology.TransactionAttempt;
import org.apache.storm.trident.tuple.TridentTuple;

/** Wraps an operation that updates or queries states, and makes its effect durable before Trident acks the batch. */
record Committer(TridentProcessor wrapped, List<StoredMapState> states, boolean updates) implements TridentProcessor {
    @Override
    public void finishBatch(ProcessorContext batch) {
        if (updates && batch.batchId instanceof TransactionAttempt attempt) {
            states.forEach(state -> state.advance(attempt.getTransactionId()));
        }
        try {
            wrapped.finishBatch(batch);
        } catch (FailedException e) {
            states.forEach(StoredMapState::abort);
            throw e;
        }
        states.forEach(StoredMapState::flush);
    }

    @Override
    public void prepare(Map<String, Object> conf, TopologyContext context, TridentContext tridentContext) {
        wrapped.prepare(conf, context, tridentContext);
    }

    @Override
    public void startBatch(ProcessorContext batch) {
        wrapped.startBatch(batch);
    }

    @Override
    public void execute(ProcessorContext batch, String stream, TridentTuple tuple) {
        wrapped.execute(batch, stream, tuple);
    }

    @Override
    public void flush() {
        wrapped.flush();
    }

    @Override
    public TridentTuple.Factory getOutputFactory() {
        return wrapped.getOutputFactory();
    }

    @Override
    public void cleanup() {
        wrapped.cleanup();
    }
}
