// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

/**
 * When a record was written, or a bound for several records. A record beyond the bound of its offset shows that the log has been rewritten. A
 * truncation raises the leader epoch. A topic that is created again has another id, but a spout that is running can notice only its timestamps.
 */
record Stamp(long timestamp, int leaderEpoch) {
    static final Stamp NONE = new Stamp(-1, -1);

    boolean exceeds(Stamp bound) {
        return timestamp > bound.timestamp || leaderEpoch > bound.leaderEpoch;
    }

    Stamp including(Stamp other) {
        return other.exceeds(this) ? new Stamp(Math.max(timestamp, other.timestamp), Math.max(leaderEpoch, other.leaderEpoch)) : this;
    }
}
