// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.store;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/** The keys of a state's own records. They begin with a byte that begins neither an encoded value nor an entry of a map. */
public final class Keys {
    /** The highest number that a map can have. It is the first byte of the keys of its entries. */
    public static final int MAX_MAP = 254;
    private static final byte RECORD = (byte) 0xFF;
    private static final byte SHARED = 11;

    private Keys() {}

    public static boolean isRecord(byte[] key) {
        return key.length > 0 && key[0] == RECORD;
    }

    public static byte[] catalog() {
        return new byte[] {RECORD, 0};
    }

    public static byte[] snapshot() {
        return new byte[] {RECORD, 1};
    }

    public static byte[] piece(long id) {
        return ByteBuffer.allocate(2 + Long.BYTES).order(ByteOrder.LITTLE_ENDIAN).put(RECORD).put((byte) 7).putLong(id).array();
    }

    /** Returns the key of the content of a large constant, or of a large object from {@code prepare}, that entries have only the name of. */
    public static byte[] namedObject(long name) {
        return ByteBuffer.allocate(2 + Long.BYTES).order(ByteOrder.LITTLE_ENDIAN).put(RECORD).put((byte) 10).putLong(name).array();
    }

    /** Returns the key of an object that several values of a provider's state hold. */
    public static byte[] shared(String id) {
        return ByteBuffer.allocate(2 + id.length()).put(RECORD).put(SHARED).put(id.getBytes(StandardCharsets.US_ASCII)).array();
    }

    /** Reverses {@link #shared}, and returns null for any other key. */
    public static String sharedId(byte[] key) {
        return key.length > 2 && isRecord(key) && key[1] == SHARED ? new String(key, 2, key.length - 2, StandardCharsets.US_ASCII) : null;
    }

    /** Returns the key of the list of the snapshot's objects that are also values of maps. */
    public static byte[] links() {
        return new byte[] {RECORD, 8};
    }

    /** Returns the key of a map's table of classes. Number 0 is for all other values. */
    public static byte[] classes(int map) {
        return new byte[] {RECORD, 2, (byte) map};
    }

    public static byte[] size(int map) {
        return new byte[] {RECORD, 3, (byte) map};
    }

    /** Returns the key of the record that a map has if some of its entries are numbered, or have keys of the topology's classes. */
    public static byte[] keyForms(int map) {
        return new byte[] {RECORD, 9, (byte) map};
    }
}
