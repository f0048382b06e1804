// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import java.util.Iterator;
import java.util.Map;

/** The entries of a state, in bytes. Reads see all changes, whether they are committed or not. */
public interface ByteStore {
    /** Returns null if there is no such key, or if it has expired. */
    byte[] get(byte[] key);

    void put(byte[] key, byte[] value);

    void delete(byte[] key);

    /** Yields each key that exists now once. Later changes may or may not show. */
    Iterator<Map.Entry<byte[], byte[]>> entries();

    /** Returns a number that changes with each put, delete and rollback. */
    long version();

    /** Reports whether entries have a time to live, which each put renews. */
    boolean expires();
}
