// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.WeakValue;
import java.util.List;
import java.util.Map;

/** One of the {@link FollowedValues}, which is the value of an entry or a record of {@link SharedObjects}. */
final class Followed {
    final byte[] key;
    /** It is null once the value is no longer followed, and while only its weak form is held. */
    Object value;
    WeakValue weak;
    /** The objects that have outlived the collection, until the value has been rebuilt around them. */
    Map<Integer, Object> survivors;
    /** The value's bytes when it was last read or written. */
    byte[] bytes;
    /** Its present bytes from the codec, between a {@link SharingSearch} and the write. */
    byte[] encoded;
    /** The ids of a record's objects. It is null for an entry. */
    List<String> ids;
    /** How many of these ids the store is known to lead to this record. */
    int storedIds;
    /** The estimated heap, in bytes. */
    int weight;
    Thread user;
    /** These are numbers of intervals between checkpoints, or 0 for never. */
    int firstPut;
    int lastPut;
    int lastUse;
    boolean hasUnwrittenPut;
    boolean changedWithoutPut;

    Followed(byte[] key, Object value) {
        this.key = key;
        this.value = value;
    }
}
