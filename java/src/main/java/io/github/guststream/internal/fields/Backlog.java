// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

/** Estimates how many trees queue up while a task encodes a commit. It reads no clock, and all times are in nanoseconds. */
final class Backlog {
    private long lastStart;
    private long lastEncoding;
    /** The shorter of the last two encodings, because one may have included a pause of the whole JVM. */
    private long usualEncoding;

    /** Returns twice as many trees as arrive during an encoding on average, but no more than those that the commit covers. */
    int expected(long start, int trees) {
        if (usualEncoding == 0 || start == lastStart) {
            return 0;
        }
        double share = 2.0 * usualEncoding / (start - lastStart);
        return (int) (trees * Math.min(share, 1));
    }

    void encoded(long start, long end) {
        usualEncoding = Math.min(end - start, lastEncoding);
        lastEncoding = end - start;
        lastStart = start;
    }
}
