// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.fast.Commits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** The tasks with field state that one executor runs. Only its thread may use them. */
public final class ExecutorCommits {
    private static final ThreadLocal<ExecutorCommits> OF_THREAD = ThreadLocal.withInitial(ExecutorCommits::new);

    final List<FieldBolt> tasks = new ArrayList<>();
    /** Whether the worker has run out of work since the executor's last tuple and its last acks. */
    boolean stalled;
    /** It is null without the fast path. */
    Commits worker;
    /** It gets the nanoseconds of each commit for which a good part of all pending tuples has waited. */
    LongConsumer boundBy = nanos -> { };
    private Consumer<Runnable> waiter = Runnable::run;

    private ExecutorCommits() {}

    /** Returns those of the calling executor. */
    public static ExecutorCommits current() {
        return OF_THREAD.get();
    }

    /** Sets what runs each wait for a commit, so that it is not measured as work. */
    public void waitThrough(Consumer<Runnable> measuring) {
        waiter = measuring;
    }

    /** Lets the tasks have the worker hold their trees. */
    public void join(Commits ofWorker, LongConsumer commitBound) {
        worker = ofWorker;
        boundBy = commitBound;
    }

    void await(Runnable wait) {
        waiter.accept(wait);
    }

    /** Does what is due while the executor's queue is empty, and reports whether that has released acks. */
    public boolean idle(boolean workerHasStalled) {
        stalled |= workerHasStalled;
        boolean acked = false;
        for (int i = 0; i < tasks.size(); i++) {
            acked |= tasks.get(i).idle();
        }
        stalled &= !acked;
        return acked;
    }

    /** Reports whether the executor takes part when its worker runs out of work. */
    public boolean awaitsStall() {
        for (int i = 0; i < tasks.size(); i++) {
            if (tasks.get(i).holdsAcks()) {
                return !stalled || hasCommitInFlight();
            }
        }
        return false;
    }

    public boolean hasCommitInFlight() {
        for (int i = 0; i < tasks.size(); i++) {
            if (tasks.get(i).hasCommitInFlight()) {
                return true;
            }
        }
        return false;
    }

    /** Returns how many nanoseconds the executor may park, up to a limit. A commit that ends unparks it. */
    public long pause(long limit) {
        long pause = limit;
        for (int i = 0; i < tasks.size(); i++) {
            pause = Math.min(pause, tasks.get(i).delay());
        }
        return pause;
    }
}
