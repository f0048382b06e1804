// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The results of trees that wait for {@link Commits}, with one queue for each set of lanes. It is not safe for concurrent use. */
final class HeldResults<T> {
    /** Results that wait for one mark, and have come between the same two ticks. */
    private record Batch<T>(long mark, int ticks, List<T> results) {}

    private final Commits commits;
    private final List<Deque<Batch<T>>> queues = Stream.<Deque<Batch<T>>>generate(() -> new ArrayDeque<>(0)).limit(Commits.ALL_LANES + 1).toList();
    private int size;
    private int ticks;

    HeldResults(Commits commits) {
        this.commits = commits;
    }

    int size() {
        return size;
    }

    /** Holds a result unless its mark is durable, and reports whether it does. {@link #release} must follow each commit. */
    boolean hold(T result, long mark) {
        Deque<Batch<T>> queue = queues.get((int) mark & Commits.ALL_LANES);
        Batch<T> last = queue.peekLast();
        if (last == null || last.mark != mark || last.ticks != ticks) {
            if (commits.isDurable(mark)) {
                return false;
            }
            last = new Batch<>(mark, ticks, new ArrayList<>());
            queue.add(last);
        }
        last.results.add(result);
        size++;
        return true;
    }

    /** Passes on the results that are durable. */
    void release(Consumer<T> receiver) {
        take(batch -> commits.isDurable(batch.mark), receiver);
    }

    /** Passes on the results that have waited since before the previous tick. */
    void expire(Consumer<T> receiver) {
        int now = ticks++;
        take(batch -> batch.ticks != now, receiver);
    }

    private void take(Predicate<Batch<T>> isDue, Consumer<T> receiver) {
        for (int lanes = 1; lanes < queues.size() && size > 0; lanes++) {
            Deque<Batch<T>> queue = queues.get(lanes);
            while (!queue.isEmpty() && isDue.test(queue.peek())) {
                for (T result : queue.remove().results) {
                    size--;
                    receiver.accept(result);
                }
            }
        }
    }
}
