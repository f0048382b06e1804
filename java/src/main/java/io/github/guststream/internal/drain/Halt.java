// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import io.github.guststream.internal.notice.Notice;
import io.github.guststream.internal.notice.Notices;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.storm.task.IErrorReporter;

/**
 * Tells a task whether it may go on, although that would skip or repeat much of its input. The task's notice names a flag, which
 * {@code gust state accept} has Nimbus set. The tasks of a component that halt for one cause share that flag.
 */
public final class Halt implements BooleanSupplier {
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** A notice ends with the worker's session, and later errors displace it. */
    private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final String component;
    private final String flag;
    private final String text;
    private final IErrorReporter reporter;
    private long polled = System.nanoTime() - POLL_NANOS;
    private long reported = System.nanoTime() - REPEAT_NANOS;

    /** The text has a sentence with the reason, and then the remedy. */
    public Halt(String component, String cause, String text, IErrorReporter reporter) {
        this.component = component;
        this.text = text;
        this.reporter = reporter;
        flag = "accepted-" + Integer.toHexString((component + "\n" + cause).hashCode());
    }

    /** Reports whether an operator has accepted the halt, and otherwise makes it known. It is cheap enough for each call of a task. */
    @Override
    public boolean getAsBoolean() {
        long now = System.nanoTime();
        if (now - polled < POLL_NANOS) {
            return false;
        }
        polled = now;
        if (!Flags.areAvailable()) { // No acceptance could ever arrive.
            reporter.reportError(new IllegalStateException(text));
            return true;
        }
        if (Flags.isSet(flag)) {
            return true;
        }
        if (now - reported >= REPEAT_NANOS) {
            reported = now;
            Notices.send(component, Notice.ofHalt(flag + " " + text), reporter);
        }
        return false;
    }
}
