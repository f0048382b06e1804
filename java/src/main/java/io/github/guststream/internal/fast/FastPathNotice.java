// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Says why a worker has turned its fast path off. It travels as an error of the system's component, like the notices of field state. Nimbus
 * recognizes the beginning of its text (Go's package fieldstate), and shows it as a problem.
 */
public final class FastPathNotice extends RuntimeException {
    /** The JVM has one worker, which decides before it can report anything. */
    private static final AtomicReference<FastPathNotice> UNSENT = new AtomicReference<>();

    private FastPathNotice(String reason) {
        super(reason, null, false, false);
    }

    static void raise(String reason) {
        UNSENT.set(new FastPathNotice(reason));
    }

    /** Returns the notice once, if there is one. */
    public static Optional<FastPathNotice> take() {
        return Optional.ofNullable(UNSENT.getAndSet(null));
    }

    @Override
    public String toString() {
        return "gust fast path: " + getMessage();
    }
}
