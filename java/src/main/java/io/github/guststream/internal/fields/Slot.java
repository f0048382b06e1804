// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

/** An entry of a {@link MapTable} that is on the heap. The table's lock guards it. */
final class Slot {
    final Object key;
    Object value;
    /** Whether the next commit must look at it. */
    boolean dirty;
    /** Whether it was used since the last eviction. */
    boolean used;
    /** Whether it must stay on the heap, because the bolt may refer to its value or because its key cannot be stored. */
    boolean pinned;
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

    Slot(Object key, Object value) {
        this.key = key;
        this.value = value;
    }
}
