// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.WeakValue;

/** One of the {@link FollowedValues}. */
final class Followed {
    byte[] key;
    /** It is null once the value is no longer followed, and while only its weak form is held. */
    Object value;
    WeakValue weak;
    /** The value's bytes when it was last read or written. */
    byte[] bytes;
    /** The estimated heap, in bytes. */
    int weight;
    Thread user;
    /** These are numbers of intervals between checkpoints, or 0 for never. */
    int firstPut;
    int lastPut;
    int lastUse;
    /** How many of the latest puts were of this value. */
    int recentPuts;
    boolean lastUseWasPut;
    boolean hasUnwrittenPut;
    boolean changedWithoutPut;
    /** Whether the bolt was seen to keep a reference to it. */
    boolean kept;
}
