// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.storm.hooks.BaseTaskHook;
import org.apache.storm.hooks.info.EmitInfo;
import org.apache.storm.task.TopologyContext;

/** Collects the next tuples that some tasks emit. It is their hook until it is full or closed. */
final class Tap extends BaseTaskHook {
    static final int MAX_BYTES = 256 << 10;

    final String id;
    private final List<TopologyContext> tasks;
    private final String stream;
    private final int count;
    private final long deadline;
    private final Thread owner = Thread.currentThread();
    private final List<String> tuples = new ArrayList<>();
    private int bytes;
    private volatile boolean closed;

    /** An empty {@code stream} stands for all but Storm's own. */
    Tap(String id, List<TopologyContext> tasks, String stream, int count, long waitMillis) {
        this.id = id;
        this.tasks = tasks;
        this.stream = stream;
        this.count = count;
        deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMillis);
    }

    synchronized void open() {
        tasks.forEach(task -> task.getHooks().add(this));
    }

    boolean isFinished() {
        return closed || System.nanoTime() - deadline >= 0;
    }

    /** Returns the tuples as JSON. */
    synchronized String close() {
        detach();
        return "[" + String.join(",", tuples) + "]";
    }

    private void detach() {
        closed = true;
        tasks.forEach(task -> task.getHooks().remove(this));
    }

    /** Writes the values at once, because the receiver may change them. */
    @Override
    public void emit(EmitInfo info) {
        if (closed || (stream.isEmpty() ? info.stream.startsWith("__") || info.stream.startsWith("$") : !stream.equals(info.stream))) {
            return;
        }
        try {
            add(Json.tuple(info.taskId, info.stream, tasks.get(0).getThisOutputFields(info.stream).toList(), info.values));
        } catch (RuntimeException e) {
            // A faulty emit is for Storm to report.
        }
    }

    private synchronized void add(String tuple) {
        if (closed) {
            return;
        }
        tuples.add(tuple);
        bytes += tuple.getBytes(StandardCharsets.UTF_8).length;
        if (tuples.size() >= count || bytes >= MAX_BYTES) {
            detach();
            LockSupport.unpark(owner);
        }
    }
}
