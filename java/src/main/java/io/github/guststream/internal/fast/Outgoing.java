// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import org.apache.storm.messaging.TaskMessage;
import org.apache.storm.tuple.Tuple;

/** A message for another worker, with what its bytes do not tell, because Storm 3 may have compressed them. */
final class Outgoing extends TaskMessage {
    final boolean isTracked;
    /** The message has had to wait for a connection, first at {@code since}. Only the transfer thread uses these two fields. */
    boolean isKept;
    long since;

    Outgoing(int task, byte[] bytes, boolean isTracked) {
        super(task, bytes);
        this.isTracked = isTracked;
    }

    static Outgoing of(Tuple tuple, int task, byte[] serialized) {
        return new Outgoing(task, serialized, !tuple.getMessageId().getAnchorsToIds().isEmpty());
    }
}
