// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.storm.messaging.TaskMessage;

/**
 * Gives the tuples that were kept for a worker to its successor, in batches and only while their task is not under back-pressure. Each task has
 * its own queue, so a slow one holds up neither the others nor the acks. Only the transfer thread uses it.
 */
final class PacedBacklog {
    /** The pause between two batches lets the receiver's back-pressure arrive. */
    static final long PAUSE = TimeUnit.MILLISECONDS.toNanos(2);
    private static final int BATCH = 256;
    private static final int BATCH_BYTES = 256 << 10;

    private final Map<Integer, Backlog> byTask = new HashMap<>();
    private long size;
    private long next;

    void begin(long now) {
        next = now;
    }

    boolean isEmpty() {
        return byTask.isEmpty();
    }

    boolean has(int task) {
        return !byTask.isEmpty() && byTask.containsKey(task);
    }

    int tasks() {
        return byTask.size();
    }

    long size() {
        return size;
    }

    void add(TaskMessage message) {
        byTask.computeIfAbsent(message.task(), task -> new Backlog()).add(message);
        size += Backlog.sizeOf(message);
    }

    /** Moves a batch for each task that is not blocked, if one is due. */
    void step(long now, Set<Integer> blocked, Backlog into) {
        if (byTask.isEmpty() || now - next < 0 || into.size() >= BATCH_BYTES) {
            return;
        }
        next = now + PAUSE;
        byTask.forEach((task, waiting) -> {
            long before = waiting.size();
            int limit = blocked.contains(task) ? 0 : BATCH;
            for (int i = 0; i < limit && waiting.size() > 0 && before - waiting.size() < BATCH_BYTES; i++) {
                into.add(waiting.poll());
            }
            size -= before - waiting.size();
        });
        byTask.values().removeIf(waiting -> waiting.size() == 0);
    }

    List<TaskMessage> drain() {
        List<TaskMessage> all = new ArrayList<>();
        byTask.values().forEach(waiting -> all.addAll(waiting.drain()));
        byTask.clear();
        size = 0;
        return all;
    }
}
