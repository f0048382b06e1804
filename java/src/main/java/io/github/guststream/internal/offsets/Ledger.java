// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Knows which records of one partition are finished. A record is open from the poll that first returns it until the spout has taken its ack. Every
 * other offset below {@code next} is finished, or has no record.
 *
 * <p>It is synchronized because Storm closes a spout on another thread, possibly while the executor still runs.
 */
final class Ledger {
    private final TreeSet<Long> open = new TreeSet<>();
    /** The ranges that a predecessor has finished, by their first offsets. A retry reads them again, so they stay until the spout has passed them. */
    private final TreeMap<Long, Range> inherited = new TreeMap<>();
    /** The offset below which the spout itself takes all records for finished. */
    private long spoutOffset;
    /** The offset after the last record that has been read. */
    private long next;
    private Stamp newest = Stamp.NONE;
    /** The spout's offset when the log was found to be rewritten, or -1. */
    private long rewrittenAt = -1;

    Ledger(Position start) {
        spoutOffset = start.offset();
        next = start.offset();
        start.ranges().forEach(range -> inherited.put(range.from(), range));
    }

    /** Notes a record that a poll has returned, and reports whether the spout must get it. That is false only if a predecessor has finished it. */
    synchronized boolean read(long offset, Stamp stamp) {
        boolean first = offset >= next;
        boolean replaced = !first && stamp.exceeds(newest);
        if (offset < spoutOffset || replaced) {
            rewrittenAt = spoutOffset;
            inherited.clear();
        }
        boolean finished = isInherited(offset, stamp) && !open.contains(offset);
        if (first) {
            next = offset + 1;
            newest = newest.including(stamp);
        }
        if (first && !finished) {
            open.add(offset);
        }
        return !finished;
    }

    private boolean isInherited(long offset, Stamp stamp) {
        Map.Entry<Long, Range> below = inherited.floorEntry(offset);
        if (below == null || offset >= below.getValue().to()) {
            return false;
        }
        if (stamp.exceeds(below.getValue().newest())) {
            inherited.clear();
            return false;
        }
        return true;
    }

    /** Makes sure that no further record is left out. */
    synchronized void dropInherited() {
        inherited.clear();
    }

    /** Notes that the spout has emitted a record, which may be one that was finished before. */
    synchronized void emitted(long offset) {
        open.add(offset);
    }

    synchronized void finished(long offset) {
        open.remove(offset);
    }

    /** Reports whether the spout is beyond an offset, so that only a rewritten log can return it. */
    synchronized boolean hasPassed(long offset) {
        return offset < spoutOffset;
    }

    synchronized boolean isOpen(long offset) {
        return open.contains(offset);
    }

    /** Follows the offset that Storm's spout would commit. That also passes a record which the spout has lost, because its translator threw. */
    synchronized void passed(long offset) {
        spoutOffset = offset;
        next = Math.max(next, offset);
        open.headSet(offset).clear();
        inherited.values().removeIf(range -> range.to() <= offset);
    }

    /** Returns what to commit. It returns null after a rewrite of the log until the spout advances, because the old offset means nothing there. */
    synchronized Position position() {
        if (rewrittenAt >= 0) {
            return spoutOffset > rewrittenAt ? new Position(spoutOffset, List.of()) : null;
        }
        long offset = Math.max(spoutOffset, open.isEmpty() ? next : open.first());
        List<Range> ranges = new ArrayList<>();
        long from = offset;
        for (long gap : open.tailSet(offset)) {
            addUnlessEmpty(ranges, from, gap, newest);
            from = gap + 1;
        }
        addUnlessEmpty(ranges, from, next, newest);
        for (Range range : inherited.values()) {
            addUnlessEmpty(ranges, Math.max(range.from(), next), range.to(), range.newest());
        }
        return new Position(offset, ranges);
    }

    private static void addUnlessEmpty(List<Range> ranges, long from, long to, Stamp newest) {
        if (from < to) {
            ranges.add(new Range(from, to, newest));
        }
    }
}
