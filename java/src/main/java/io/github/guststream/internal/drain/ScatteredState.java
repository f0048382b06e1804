// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import io.github.guststream.internal.notice.Notices;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stops a sender whose value would miss its entry in a bolt's state, because the hash codes of an earlier JVM have divided that state. */
public final class ScatteredState {
    private static final Logger LOG = LoggerFactory.getLogger(ScatteredState.class);
    private static final long POLL_MILLIS = 100;

    private ScatteredState() {}

    /** Returns only after an acceptance. Usually, Nimbus recognizes the beginning of the text, and replaces this worker by an update. */
    public static void awaitMove(String bolt, Class<?> type) {
        Halt halt = new Halt(bolt, "hash", "Its stored entries may be on the wrong tasks, because each JVM has other hash codes for values of "
                + type.getName() + ". In one site, Nimbus moves them by an update, which gust history shows. Without that, keys begin again on other tasks.",
                error -> LOG.error("The state of the bolt {} does not fit its grouping", bolt, error));
        try {
            while (isTooEarly() || !halt.getAsBoolean()) {
                Thread.sleep(POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e); // Storm takes this cause for the worker's end.
        }
    }

    /** A grouping has no collector, so its notice must wait until the worker can send one. */
    private static boolean isTooEarly() {
        return Flags.areAvailable() && !Notices.areDirect();
    }
}
