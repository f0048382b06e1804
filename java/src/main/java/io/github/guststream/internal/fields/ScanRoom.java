// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The part of a worker's heap in which the maps that their bolts scan may stay whole. A scan of the store costs many times as much as one of the heap.
 *
 * <p>A map gets room for all of its entries or for none, because a part of them would spare a scan little. Two bounds apply. The estimated sizes of
 * these maps together stay below a limit. In addition, the JVM must report enough free heap, because the bolts' other objects come first.
 */
final class ScanRoom {
    /** A map that grows during a call asks again after so many bytes. */
    private static final long STEP = 64 << 10;
    /** A map that has room needs this fraction more between two calls, so that it rarely loses the room in the middle of one. */
    private static final int MARGIN_TO_STAY = 16;
    /** A map without room needs this fraction more, so that it does not move to and fro. */
    private static final int MARGIN_TO_ENTER = 4;

    private final long limit;
    private final LongSupplier freeHeap;
    private long reserved;

    /** All sizes are in bytes. */
    ScanRoom(long limit, LongSupplier freeHeap) {
        this.limit = limit;
        this.freeHeap = freeHeap;
    }

    static ScanRoom ofWorker() {
        return new ScanRoom(Runtime.getRuntime().maxMemory() / 2, OldGeneration::free);
    }

    Claim claim() {
        return new Claim();
    }

    /** Gives up one reservation, and reports whether another has been made. The new bytes are those that are not on the heap yet. */
    private synchronized boolean exchange(long previous, long wanted, long newBytes) {
        reserved -= previous;
        boolean fits = reserved + wanted < limit && newBytes < freeHeap.getAsLong();
        reserved += fits ? wanted : 0;
        return fits;
    }

    private synchronized void giveUp(long previous) {
        reserved -= previous;
    }

    /** The room of one map, whose table's lock guards it. */
    final class Claim {
        private long bytes;
        private boolean granted;
        private long renewAbove;

        boolean isGranted() {
            return granted;
        }

        /** Reports whether the entries on the heap have grown so much that the claim must be renewed. */
        boolean isOutgrown(long present) {
            return granted && present > renewAbove;
        }

        /** Asks for room for the entries that are on the heap, and for the bytes that are not on it yet. */
        void renew(long present, long missing, boolean betweenCalls) {
            long margin = 0;
            if (betweenCalls) {
                margin = (present + missing) / (granted ? MARGIN_TO_STAY : MARGIN_TO_ENTER);
            }
            long wanted = present + missing + margin;
            granted = exchange(bytes, wanted, missing + margin);
            bytes = granted ? wanted : 0;
            renewAbove = present + STEP;
        }

        void release() {
            giveUp(bytes);
            bytes = 0;
            granted = false;
        }
    }

    /** It is initialized only in a worker that has a scanned map. */
    private static final class OldGeneration {
        /** The pools of new objects support no threshold. */
        private static final List<MemoryPoolMXBean> POOLS = ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported()).toList();

        /** Returns the bytes that fit until two thirds are in use. Garbage counts as used, so an error only makes scans slower until it is collected. */
        static long free() {
            return POOLS.stream().map(MemoryPoolMXBean::getUsage).mapToLong(OldGeneration::freeIn).min().orElse(0);
        }

        private static long freeIn(MemoryUsage usage) {
            long size = usage.getMax() < 0 ? Runtime.getRuntime().maxMemory() : usage.getMax();
            return size / 3 * 2 - usage.getUsed();
        }
    }
}
