// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Changes that the arena does not have yet, found by key.
 *
 * <p>They lie in one array as the batch that goes to the server: a number of operations, then operations in the order in which they were made, of which a
 * later one wins. So nothing is encoded at a prepare, and a change costs some 12 bytes beside its key and value.
 *
 * <p>Growing that array takes 2.5 times its size for a moment. So a long log has further values in arrays of their own, which are never changed, and which
 * copies of the log share. Such a value is on the heap once, and takes its place in the batch only when that is sent.
 */
final class Changes {
    static final int ABSENT = -1;
    /** Beyond so many bytes of the log, values are set apart. */
    static final long LONG_LOG = Runtime.getRuntime().maxMemory() / 32;

    private static final byte PUT = 1;
    private static final byte DELETE = 2;
    /** It is a put whose value in the log is a position in {@link #apart}. No batch has it. */
    private static final byte PUT_APART = 3;
    private static final int POSITION = 4; // bytes
    /** For a shorter value, an array of its own would save little. */
    private static final int SHORTEST_APART = 64;
    private static final byte[] SUPERSEDED = {};
    private static final int LONGEST_HEAD = 11; // bytes of an operation before its key
    private static final int HEADER = 4;
    private static final int LONGEST = Integer.MAX_VALUE - 64;
    private static final int WORTH_PACKING = 64 << 10;
    private static final int MANY = 4 << 10; // keys
    private static final int MUCH = 128 << 10; // bytes

    // G1 gives an array of half a region or more whole regions, and keeps three times as much heap as is in use. So arrays end, with their header,
    // just before such a size and not just behind it.
    private static final int REGION = 1 << 20;
    private static final int SPARED = 32; // bytes

    private byte[] log;
    private int end = HEADER;
    private int operations;
    private int dead; // bytes of operations that a later one has made void
    private List<byte[]> apart = new ArrayList<>();

    // Open addressing. An index word is the hash's upper half and where the key's last operation begins in the log; 0 is free.
    private long[] index;
    private int keys;

    /** Takes the pieces of a batch. */
    interface Sink {
        void take(byte[] data, int start, int length) throws IOException;
    }

    Changes() {
        this(0, 0);
    }

    /** Makes room for about what another one has, as long as that is not much. */
    static Changes like(Changes other) {
        return new Changes(Math.min(other.keys, MANY), Math.min(other.end, MUCH));
    }

    private Changes(int keys, int bytes) {
        log = new byte[Math.max(256, bytes)];
        index = new long[Integer.highestOneBit(Math.max(8, keys)) * 4 - SPARED / 8];
    }

    /** Reads a batch of the server's. */
    static Changes fromBatch(byte[] batch) {
        Changes changes = new Changes(0, batch.length);
        changes.add(batch, batch.length);
        return changes;
    }

    boolean isEmpty() {
        return keys == 0;
    }

    int keys() {
        return keys;
    }

    /** Gives a sink the {@link #batchLength} bytes of the batch. */
    void writeBatch(Sink sink) throws IOException {
        sink.take(fourBytes(operations), 0, HEADER);
        byte[] head = new byte[LONGEST_HEAD];
        head[0] = PUT;
        int written = HEADER;
        for (int at = apart.isEmpty() ? end : HEADER; at < end; at = next(at)) {
            if (log[at] == PUT_APART) {
                byte[] value = apart.get(positionOf(at));
                int afterKeyLength = putNumber(head, 1, keyLength(at));
                sink.take(log, written, at - written);
                sink.take(head, 0, putNumber(head, afterKeyLength, value.length));
                sink.take(log, keyAt(at), keyLength(at));
                sink.take(value, 0, value.length);
                written = next(at);
            }
        }
        sink.take(log, written, end - written);
    }

    int batchLength() {
        long length = end;
        byte[] digits = new byte[LONGEST_HEAD];
        for (byte[] value : apart) {
            length += putNumber(digits, 0, value.length) + value.length;
            length -= putNumber(digits, 0, POSITION) + POSITION;
        }
        if (length > LONGEST) {
            throw tooLarge();
        }
        return (int) length;
    }

    private static StateException tooLarge() {
        return new StateException(StateException.Reason.TOO_LARGE, "changes of 2 GiB were made since the last checkpoint");
    }

    /** Finds a key's change, or ABSENT. */
    int find(long hash, byte[] key) {
        return keys == 0 ? ABSENT : (int) index[slot(hash, key, 0, key.length)] - 1;
    }

    /** The value of a change that was found, null if it is a delete. */
    byte[] value(int change) {
        byte[] value = sharedValue(change);
        return log[change] == PUT_APART ? value.clone() : value;
    }

    /** Is like {@link #value}, but the caller must not change the result. */
    byte[] sharedValue(int change) {
        if (log[change] == DELETE) {
            return null;
        } else if (log[change] == PUT_APART) {
            return apart.get(positionOf(change));
        }
        return Arrays.copyOfRange(log, keyAt(change) + keyLength(change), next(change));
    }

    private int positionOf(int change) {
        return fromFourBytes(log, next(change) - POSITION);
    }

    byte[] key(int change) {
        int start = keyAt(change);
        return Arrays.copyOfRange(log, start, start + keyLength(change));
    }

    /** The first change at or after a place in the log, of those that count; ABSENT behind the last. Begin with after(0). */
    int after(int place) {
        for (int at = Math.max(place, HEADER); at < end; at = next(at)) {
            int start = keyAt(at);
            int length = keyLength(at);
            if ((int) index[slot(XxHash64.hash(log, start, length), log, start, length)] - 1 == at) {
                return at;
            }
        }
        return ABSENT;
    }

    /** Where the change behind this one begins. */
    int next(int change) {
        return keyAt(change) + keyLength(change) + valueLength(change);
    }

    void put(long hash, byte[] key, byte[] value) {
        if (value.length >= SHORTEST_APART && (long) end + value.length > LONG_LOG) {
            putApart(hash, key, 0, key.length, value.clone());
        } else {
            change(PUT, hash, key, 0, key.length, value, 0, value.length);
        }
    }

    private void putApart(long hash, byte[] from, int keyStart, int keyLength, byte[] value) {
        apart.add(value);
        change(PUT_APART, hash, from, keyStart, keyLength, fourBytes(apart.size() - 1), 0, POSITION);
    }

    void delete(long hash, byte[] key) {
        change(DELETE, hash, key, 0, key.length, null, 0, 0);
    }

    /** Makes later changes over these. */
    void merge(Changes later) {
        for (int at = HEADER; at < later.end; at = later.next(at)) {
            repeat(later, at);
        }
    }

    /** Makes one change of another log here too. */
    private void repeat(Changes other, int change) {
        int start = other.keyAt(change);
        int length = other.keyLength(change);
        long hash = XxHash64.hash(other.log, start, length);
        byte kind = other.log[change];
        if (kind == PUT_APART) {
            putApart(hash, other.log, start, length, other.sharedValue(change));
        } else {
            change(kind, hash, other.log, start, length, kind == PUT ? other.log : null, start + length, other.valueLength(change));
        }
    }

    private void add(byte[] batch, int length) {
        Changes from = new Changes(batch, length);
        int count = fromFourBytes(batch, 0);
        int at = HEADER;
        for (int i = 0; i < count; i++) {
            if (at >= length || batch[at] != PUT && batch[at] != DELETE || from.next(at) > length || from.next(at) < at) {
                throw new IllegalArgumentException("operation " + i + " of " + count + " of a batch of " + length + " bytes is damaged");
            }
            int start = from.keyAt(at);
            int keyLength = from.keyLength(at);
            long hash = XxHash64.hash(batch, start, keyLength);
            change(batch[at], hash, batch, start, keyLength, batch[at] == PUT ? batch : null, start + keyLength, from.valueLength(at));
            at = from.next(at);
        }
        if (at != length) {
            throw new IllegalArgumentException("a batch of " + length + " bytes ends at " + at);
        }
    }

    // Only to read operations.
    private Changes(byte[] log, int end) {
        this.log = log;
        this.end = end;
    }

    private static int fromFourBytes(byte[] from, int at) {
        return from[at] & 0xFF | (from[at + 1] & 0xFF) << 8 | (from[at + 2] & 0xFF) << 16 | (from[at + 3] & 0xFF) << 24;
    }

    private static byte[] fourBytes(int n) {
        return new byte[] {(byte) n, (byte) (n >>> 8), (byte) (n >>> 16), (byte) (n >>> 24)};
    }

    private void change(byte kind, long hash, byte[] from, int keyStart, int keyLength, byte[] value, int valueStart, int valueLength) {
        int slot = slot(hash, from, keyStart, keyLength);
        int old = (int) index[slot] - 1;
        if (old != ABSENT && kind == PUT && log[old] == PUT && valueLength(old) == valueLength) {
            System.arraycopy(value, valueStart, log, next(old) - valueLength, valueLength);
            return;
        }
        int at = append(kind, from, keyStart, keyLength, value, valueStart, valueLength);
        index[slot] = hash & 0xFFFFFFFF00000000L | at + 1;
        if (old != ABSENT) {
            if (log[old] == PUT_APART) {
                apart.set(positionOf(old), SUPERSEDED);
            }
            dead += next(old) - old;
            if (dead > WORTH_PACKING && dead > end / 2) {
                pack();
            }
            return;
        }
        if (++keys > index.length - index.length / 4) {
            grow();
        }
    }

    private int append(byte kind, byte[] from, int keyStart, int keyLength, byte[] value, int valueStart, int valueLength) {
        int at = end;
        long most = (long) at + LONGEST_HEAD + keyLength + valueLength;
        if (most > log.length) {
            if (most > LONGEST) {
                throw tooLarge();
            }
            long room = Math.max(most, log.length + (long) (log.length >> 1)) + SPARED;
            long grain = Math.min(REGION, Long.highestOneBit(room));
            log = Arrays.copyOf(log, (int) Math.min(LONGEST, (room + grain - 1) / grain * grain - SPARED));
        }
        log[end++] = kind;
        end = putNumber(log, end, keyLength);
        if (value != null) {
            end = putNumber(log, end, valueLength);
        }
        System.arraycopy(from, keyStart, log, end, keyLength);
        end += keyLength;
        if (value != null) {
            System.arraycopy(value, valueStart, log, end, valueLength);
            end += valueLength;
        }
        operations++;
        return at;
    }

    static int putNumber(byte[] out, int at, int n) {
        while (n >= 0x80) {
            out[at++] = (byte) (n | 0x80);
            n >>>= 7;
        }
        out[at++] = (byte) n;
        return at;
    }

    /** Drops operations that later ones have made void. */
    private void pack() {
        Changes live = new Changes(keys, end - dead);
        for (int at = after(0); at != ABSENT; at = after(next(at))) {
            live.repeat(this, at);
        }
        log = live.log;
        apart = live.apart;
        end = live.end;
        operations = live.operations;
        index = live.index;
        dead = 0;
    }

    private void grow() {
        long[] old = index;
        index = new long[old.length * 2 + SPARED / 8];
        for (long word : old) {
            if (word == 0) {
                continue;
            }
            int slot = home(word);
            while (index[slot] != 0) {
                slot = following(slot);
            }
            index[slot] = word;
        }
    }

    /** Where the search for a hash begins. It takes bits that an index word has too, so growing reads no key. */
    private int home(long hash) {
        long mixed = (hash >>> 32) * 0x9E3779B1L & 0xFFFFFFFFL; // an iteration yields keys with the same top bits
        return (int) (mixed * index.length >>> 32);
    }

    private int following(int slot) {
        return slot + 1 == index.length ? 0 : slot + 1;
    }

    /** The index word of a key, or the free one where it would come. */
    private int slot(long hash, byte[] from, int start, int length) {
        int slot = home(hash);
        for (long word; (word = index[slot]) != 0; slot = following(slot)) {
            if ((word ^ hash) >>> 32 == 0) {
                int at = (int) word - 1;
                int key = keyAt(at);
                if (keyLength(at) == length && Arrays.equals(log, key, key + length, from, start, start + length)) {
                    break;
                }
            }
        }
        return slot;
    }

    private int keyLength(int change) {
        return number(change + 1);
    }

    private int valueLength(int change) {
        return log[change] == DELETE ? 0 : number(behind(change + 1));
    }

    private int keyAt(int change) {
        int at = behind(change + 1);
        return log[change] == DELETE ? at : behind(at);
    }

    private int number(int at) {
        int n = log[at] & 0x7F;
        for (int shift = 7; log[at++] < 0; shift += 7) {
            n |= (log[at] & 0x7F) << shift;
        }
        return n;
    }

    private int behind(int at) {
        while (log[at++] < 0) {
            // a byte of the number
        }
        return at;
    }
}
