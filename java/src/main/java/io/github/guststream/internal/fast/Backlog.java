// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import io.github.guststream.internal.inquiry.Note;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.storm.messaging.TaskMessage;

/** The messages for one worker that have not been written to a socket. Only the transfer thread uses it. */
final class Backlog {
    /** From this size in bytes on, the executors that send tuples to the worker wait. */
    static final int FULL = 2 << 20;
    /** The heap that a message takes besides its bytes. */
    private static final int OVERHEAD = 64;

    private Deque<TaskMessage> messages = new ArrayDeque<>();
    private long size;
    private long nextExpiry;

    static int sizeOf(TaskMessage message) {
        return OVERHEAD + message.message().length;
    }

    void add(TaskMessage message) {
        messages.add(message);
        size += sizeOf(message);
    }

    /** Adds a message whose age counts from now, unless it has had to wait before. */
    void keep(TaskMessage message, long now) {
        if (message instanceof Outgoing own && !own.isKept) {
            own.isKept = true;
            own.since = now;
        }
        if (messages.isEmpty()) {
            nextExpiry = now;
        }
        add(message);
    }

    /** Returns null if the backlog is empty. */
    TaskMessage poll() {
        TaskMessage message = messages.poll();
        if (message != null) {
            size -= sizeOf(message);
        }
        return message;
    }

    long size() {
        return size;
    }

    /** Removes all messages, and returns them without the notes, which are valid only in their place on their connection. */
    List<TaskMessage> drain() {
        return remove(message -> true).stream().filter(message -> message.task() != Note.FRAME_CODE).toList();
    }

    /** Removes the tracked tuples that have waited for longer than the timeout, and returns their number. It looks at most once a second. */
    int expire(long now, long timeout) {
        if (now - nextExpiry < 0) {
            return 0;
        }
        nextExpiry = now + TimeUnit.SECONDS.toNanos(1);
        Predicate<TaskMessage> hasExpired = message -> message instanceof Outgoing own && own.isTracked && now - own.since > timeout;
        return messages.stream().anyMatch(hasExpired) ? remove(hasExpired).size() : 0;
    }

    private List<TaskMessage> remove(Predicate<TaskMessage> goes) {
        List<TaskMessage> removed = new ArrayList<>();
        Deque<TaskMessage> all = messages;
        messages = new ArrayDeque<>();
        size = 0;
        for (TaskMessage message : all) {
            if (goes.test(message)) {
                removed.add(message);
            } else {
                add(message);
            }
        }
        return removed;
    }
}
