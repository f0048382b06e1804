// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.storm.executor.TupleInfo;

/**
 * The tuples of a spout's executor that only wait for a commit. Up to a bound, they do not count against its limit of pending tuples.
 *
 * <p>It holds those whose trees have stayed in the worker. Of the others, the spout hears nothing before their acks. It takes the acks of the last
 * two commit intervals as an estimate of their number, so a slow bolt's queue grows by no more than that time.
 *
 * <p>Tuples also wait in the queue of a task that is encoding a commit. If they counted, the whole worker would stand still for each encoding.
 */
final class Processed {
    private static final long PERIOD = TimeUnit.MILLISECONDS.toNanos(100);

    private final Commits commits;
    private final HeldResults<TupleInfo> held;
    private final int bound;
    private final Consumer<TupleInfo> ack;
    private final Consumer<TupleInfo> timeOut;
    private long periodBegan;
    /** The acks from ackers in this period, in the last one and in the one before that. */
    private int current;
    private int last;
    private int beforeLast;

    Processed(Commits commits, int bound, Consumer<TupleInfo> ack, Consumer<TupleInfo> timeOut) {
        this.commits = commits;
        held = new HeldResults<>(commits);
        this.bound = bound;
        this.ack = ack;
        this.timeOut = timeOut;
    }

    /** Acks a tuple, now or when its mark is durable. */
    void add(TupleInfo info, long mark) {
        if (mark == 0 || !held.hold(info, mark)) {
            ack.accept(info);
        }
    }

    void release() {
        held.release(ack);
    }

    void tick() {
        release();
        held.expire(timeOut);
    }

    void countRemoteAck() {
        current += bound > 0 ? 1 : 0;
    }

    boolean estimates() {
        return (current | last | beforeLast) != 0;
    }

    /** Moves the estimate on to a time in nanoseconds. */
    void advance(long now) {
        long passed = now - periodBegan;
        if (passed < 0 || passed >= PERIOD) {
            beforeLast = passed < 2 * PERIOD ? last : 0;
            last = current;
            current = 0;
            periodBegan = now;
        }
    }

    int size() {
        return held.size();
    }

    boolean exempts() {
        return bound > 0;
    }

    int exempt() {
        long elsewhere = (long) last + Math.max(current, beforeLast);
        return (int) Math.min(bound, elsewhere + held.size() + commits.backlogOfSpout());
    }
}
