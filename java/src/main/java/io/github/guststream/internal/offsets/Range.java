// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

/**
 * Offsets whose records are all finished, from {@code from} up to but not including {@code to}.
 *
 * @param newest a bound that none of these records exceeds
 */
record Range(long from, long to, Stamp newest) {
    long length() {
        return to - from;
    }
}
