// SPDX-License-Identifier: Apache-2.0

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.Locale;

/** Measures a job from its first event to its last result, which leaves out the start of the JVM and of the engine. */
final class Stopwatch {
    private static long firstNanos;
    private static long firstCpu;
    private static long lastNanos;
    private static long lastCpu;
    private static boolean started;

    private Stopwatch() {}

    static synchronized void reset() {
        started = false;
    }

    /** Only the first call after a reset counts. */
    static synchronized void start() {
        if (!started) {
            started = true;
            firstCpu = cpu();
            firstNanos = System.nanoTime();
        }
    }

    /** The last call counts. */
    static synchronized void stop() {
        lastNanos = System.nanoTime();
        lastCpu = cpu();
    }

    /** Prints the line that the benchmark reads: the events, the seconds, and the CPU seconds. */
    static synchronized void print(long events) {
        System.out.printf(Locale.ROOT, "measured %d %.4f %.4f%n", events, (lastNanos - firstNanos) / 1e9, (lastCpu - firstCpu) / 1e9);
    }

    private static long cpu() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
    }
}
