// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.store.Store;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.storm.topology.FailedException;
import org.apache.storm.utils.Utils;

/** Follows the txids of one state. It sees every batch, also the empty ones, and so notices when the txids restart or jump. */
final class Position {
    private static final long POLL_MILLIS = 200;

    private final String name;
    private final Store store;
    private final LongSupplier coordinator;
    private final Consumer<Throwable> warnings;
    private final BiFunction<String, String, BooleanSupplier> halts;
    private final Map<String, BooleanSupplier> acceptances = new HashMap<>();
    private Batch last;

    /** The supplier reads the txid that Trident's coordinator is to commit next. It is asked only if a txid goes back. */
    Position(String name, Store store, LongSupplier coordinator, TaskStates.Environment environment) {
        this.name = name;
        this.store = store;
        this.coordinator = coordinator;
        warnings = environment.warnings();
        halts = environment.halts();
        reload();
    }

    void reload() {
        last = lastBatch(name, store);
    }

    static Batch lastBatch(String name, Store store) {
        return Metadata.LAST_BATCH.read(name, store, Batch::parse).stream().max(Batch.ORDER).orElse(Batch.NONE);
    }

    /** Returns the batch that a txid stands for, and puts it into the store for the next commit. */
    Batch advance(long txid) {
        if (txid < last.txid()) {
            if (coordinator.getAsLong() > txid) {
                throw new FailedException("Trident state " + name + " ignores a late attempt of batch " + txid + ", which is already committed");
            }
            failUnlessAccepted("its txids went back from " + last.txid() + " to " + txid + ", so input that the spout sends again would count twice",
                    "If the state has come from another cluster, kill the topology, run gust copy-transactional, and submit it again.");
            beginEpoch();
        } else if (last.equals(Batch.NONE) && txid > 1) {
            warnings.accept(new TridentStateError(name, "it starts empty at batch " + txid, "If you expected stored values, look for them with gust state ls,"
                    + " and submit the previous version: Trident numbers its bolts and states again when the graph changes."));
        } else if (last.isTransaction() && txid > last.txid() + 1) {
            failUnlessAccepted("it lacks the batches " + (last.txid() + 1) + " to " + (txid - 1),
                    "If it was imported, kill the topology and import a newer export.");
        }
        if (txid != last.txid()) {
            moveTo(new Batch(last.epoch(), txid));
        }
        return last;
    }

    /** Trident repeats a failed batch, and commits no later one meanwhile. */
    private void failUnlessAccepted(String reason, String remedy) {
        if (!isAccepted(reason, remedy)) {
            throw new FailedException("Trident state " + name + " waits for gust state accept, because " + reason);
        }
    }

    private boolean isAccepted(String reason, String remedy) {
        String text = "Trident state " + name + " cannot go on, because " + reason + ". " + remedy;
        return acceptances.computeIfAbsent(reason, unused -> halts.apply(name + reason, text)).getAsBoolean();
    }

    /** Waits until an operator has accepted that the txids begin again. */
    void restart(String reason, String remedy) {
        while (!isAccepted(reason, remedy)) {
            Utils.sleep(POLL_MILLIS);
        }
        beginEpoch();
    }

    /** No txid of a new epoch is taken for a replay of an earlier batch with the same number. */
    private void beginEpoch() {
        moveTo(new Batch(last.epoch() + 1, 0));
    }

    private void moveTo(Batch batch) {
        last = batch;
        Metadata.LAST_BATCH.write(store, List.of(batch.line()));
    }
}
