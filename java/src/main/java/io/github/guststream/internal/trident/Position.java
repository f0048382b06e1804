// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.store.Store;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.storm.topology.FailedException;

/** Follows the txids of one state. It sees every batch, also the empty ones, and so notices when the txids restart or jump. */
final class Position {
    private final String name;
    private final Store store;
    private final LongSupplier coordinator;
    private final Consumer<Throwable> warnings;
    private Batch last;

    /** The supplier reads the txid that Trident's coordinator is to commit next. It is asked only if a txid goes back. */
    Position(String name, Store store, LongSupplier coordinator, Consumer<Throwable> warnings) {
        this.name = name;
        this.store = store;
        this.coordinator = coordinator;
        this.warnings = warnings;
        reload();
    }

    void reload() {
        last = Metadata.LAST_BATCH.read(name, store, Batch::parse).stream().max(Batch.ORDER).orElse(Batch.NONE);
    }

    /** Returns the batch that a txid stands for, and puts it into the store for the next commit. */
    Batch advance(long txid) {
        if (txid < last.txid()) {
            if (coordinator.getAsLong() > txid) {
                throw new FailedException("Trident state " + name + " ignores a late attempt of batch " + txid + ", which is already committed");
            }
            restart("its txids went back from " + last.txid() + " to " + txid + ", so Trident's data in ZooKeeper was lost or was not copied",
                    "When you move a state to another cluster, run gust copy-transactional before the submit.");
        } else if (last.equals(Batch.NONE) && txid > 1) {
            warnings.accept(new TridentStateError(name, "it starts empty at batch " + txid, "If you expected stored values, look for them with gust state ls,"
                    + " and submit the previous version: Trident numbers its bolts and states again when the graph changes."));
        } else if (last.isTransaction() && txid > last.txid() + 1) {
            warnings.accept(new TridentStateError(name, "it lacks the batches " + (last.txid() + 1) + " to " + (txid - 1) + ", and goes on without them",
                    "If it was imported, import a newer export, or send that input again."));
        }
        if (txid != last.txid()) {
            moveTo(new Batch(last.epoch(), txid));
        }
        return last;
    }

    /** Begins an epoch, so that no txid is taken for a replay of an earlier batch with the same number. */
    void restart(String reason, String remedy) {
        warnings.accept(new TridentStateError(name, reason, "The values are kept, and input that the spout sends again counts twice. " + remedy));
        moveTo(new Batch(last.epoch() + 1, 0));
    }

    private void moveTo(Batch batch) {
        last = batch;
        Metadata.LAST_BATCH.write(store, List.of(batch.line()));
    }
}
