// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import java.util.Comparator;

/** Identifies a batch for all time. Trident's txids can restart, and the epoch counts how often they have. */
record Batch(long epoch, long txid) {
    /** Stands for work outside a transaction, such as a DRPC request. It is never replayed. */
    static final Batch NONE = new Batch(0, 0);
    static final Comparator<Batch> ORDER = Comparator.comparingLong(Batch::epoch).thenComparingLong(Batch::txid);

    static Batch parse(String[] parts) {
        return new Batch(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
    }

    boolean isTransaction() {
        return txid != 0;
    }

    boolean replays(Batch other) {
        return isTransaction() && txid == other.txid && epoch == other.epoch;
    }

    String line() {
        return epoch + "\t" + txid;
    }
}
