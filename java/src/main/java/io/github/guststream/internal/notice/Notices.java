// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.notice;

import java.util.function.BiConsumer;
import org.apache.storm.task.IErrorReporter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends each {@link Notice} to the cluster state. A collector would also log it as an error, and serves only if the worker offers no other way. */
public final class Notices {
    private static final Logger LOG = LoggerFactory.getLogger(Notices.class);

    /** The JVM has one worker. */
    private static volatile BiConsumer<String, Throwable> cluster;

    private Notices() {}

    /** Sets the function that stores an error of a component. */
    public static void sendThrough(BiConsumer<String, Throwable> report) {
        cluster = report;
    }

    /** Reports whether a notice needs no collector. That begins shortly after the executors have started. */
    public static boolean areDirect() {
        return cluster != null;
    }

    /** Reports what a regional spout reads, and returns false if the worker cannot do that yet. */
    public static boolean sendSource(String component, String text) {
        BiConsumer<String, Throwable> report = cluster;
        if (report != null) {
            report.accept(component, Notice.ofSource(text));
        }
        return report != null;
    }

    /** Says what a spout repeats. The text continues a sentence that begins with the spout's name. */
    public static void sendOfSpout(String spout, String text, IErrorReporter collector) {
        send(spout, Notice.ofWeakness("Spout \"" + spout + "\" " + text), collector);
    }

    public static void send(String component, Notice notice, IErrorReporter collector) {
        BiConsumer<String, Throwable> report = cluster;
        if (report == null) {
            collector.reportError(notice);
            return;
        }
        LOG.warn("{}", notice.toString());
        report.accept(component, notice);
    }
}
