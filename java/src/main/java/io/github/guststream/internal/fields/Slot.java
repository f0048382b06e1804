// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

/** An entry of a {@link MapTable} that is on the heap. The table's lock guards it. */
final class Slot {
    final Object key;
    Object value;
    /** The estimated heap of the whole entry, in bytes. */
    int weight;
    /** Whether the next commit must look at it. */
    boolean dirty;
    /** Whether it was used since the last eviction. */
    boolean used;
    /** Whether its value is mutable. */
    boolean mutable;
    /** Whether the bolt has had its mutable value, and so may change that in place. */
    boolean followed;
    /** Whether its value has changed without being handed out, so that the bolt must have kept a reference. */
    boolean retained;
    /** Whether {@link SharedValues} knows it as the holder of its value. */
    boolean owner;
    /** How many more commits write it without first comparing it with its stored bytes. */
    byte blindWrites;
    /** The number of the last flush that it was dirty in. */
    int flush;
    boolean evicted;
    boolean removed;
    /** Whether the bolt has had a Map.Entry for it. */
    boolean hasEntry;
    /** The slot that has taken its place after its eviction, or null. Only a slot with an entry gets one. */
    Slot successor;

    Slot(Object key) {
        this.key = key;
    }

    Slot latest() {
        Slot latest = this;
        while (latest.successor != null) {
            latest = latest.successor;
        }
        return latest;
    }
}
