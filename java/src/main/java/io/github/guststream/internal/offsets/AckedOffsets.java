// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.util.concurrent.atomic.AtomicInteger;

/** Notices when the offsets that the Kafka spouts of this worker remember until their next commit take a tenth of its heap. */
final class AckedOffsets {
    /** A spout has a message id, a partition, a boxed offset and two entries of sorted sets for each. */
    private static final long BYTES_EACH = 160;
    private static final long MOST_OF_WORKER = Runtime.getRuntime().maxMemory() / 10 / BYTES_EACH;
    private static final int ACKS_BETWEEN_COUNTS = 4096;
    private static final AtomicInteger TASKS = new AtomicInteger();

    private final SpoutParts parts;
    private int acks;

    AckedOffsets(SpoutParts parts) {
        this.parts = parts;
        TASKS.incrementAndGet();
    }

    /** Notes an ack, and reports whether the task has used up its share. */
    boolean isFullAfterAck() {
        return ++acks % ACKS_BETWEEN_COUNTS == 0 && parts.uncommitted() > MOST_OF_WORKER / TASKS.get();
    }

    /** Lets a spout that has no tracker commit by itself. */
    void commit() {
        parts.commitAsStorm();
    }
}
