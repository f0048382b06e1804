// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import java.util.Arrays;

/** An encoded key. It is comparable so that keys with equal hash codes do not slow the map down. */
record Key(byte[] bytes) implements Comparable<Key> {
    @Override
    public boolean equals(Object other) {
        return other instanceof Key key && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
        int hash = 0;
        for (byte octet : bytes) {
            hash = hash * 0x01000193 + octet;
        }
        return hash;
    }

    @Override
    public int compareTo(Key other) {
        return Arrays.compare(bytes, other.bytes);
    }
}
