// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.codec.Codec;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A stored entry: its encoded value, the batch that wrote it, and the value from which a replay of that batch starts. */
record Versions(Batch batch, byte[] current, byte[] previous) {
    private static final byte[] NULL = new Codec(null).encode(null);
    static final Versions ABSENT = new Versions(Batch.NONE, NULL, NULL);

    static Versions parse(byte[] stored) {
        if (stored == null) {
            return ABSENT;
        }
        ByteBuffer in = ByteBuffer.wrap(stored);
        return new Versions(new Batch(Framing.number(in), Framing.number(in)), Framing.bytes(in, Framing.number(in)), Framing.bytes(in, in.remaining()));
    }

    /** Only a new transaction replaces the previous value. A query may write between a batch and its replay, which still needs it. */
    Versions update(Batch writer, byte[] value) {
        return writer.isTransaction() && !writer.replays(batch) ? new Versions(writer, value, current) : new Versions(batch, value, previous);
    }

    boolean hasPrevious() {
        return !Arrays.equals(previous, NULL);
    }

    byte[] toBytes() {
        ByteBuffer out = ByteBuffer.allocate(3 * Framing.MAX_NUMBER_BYTES + current.length + previous.length);
        Framing.putNumber(out, batch.epoch());
        Framing.putNumber(out, batch.txid());
        return Framing.written(Framing.putNumber(out, current.length).put(current).put(previous));
    }
}
