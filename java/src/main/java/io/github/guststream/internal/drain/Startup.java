// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds out which executors are still in their components' {@code open} or {@code prepare}. Storm's heartbeats begin long before those return. */
final class Startup {
    private static final Pattern EXECUTOR_THREAD = Pattern.compile("-executor\\[(\\d+),? ");
    /** Nimbus reads only a short report. */
    private static final int MAX_LISTED = 16;
    /** A look stops all threads for a moment, so the looks become rarer while a component is blocked or the topology is inactive. */
    private static final long MIN_PAUSE_MILLIS = 250;
    private static final long MAX_PAUSE_MILLIS = 3000;

    /** The threads that have been seen in the loop of an executor. */
    private final Set<Thread> looping = new HashSet<>();
    private List<Integer> starting = List.of();
    private boolean complete;
    private long polls;

    boolean isComplete() {
        return complete;
    }

    long pauseMillis() {
        return complete ? Long.MAX_VALUE : Math.min(MIN_PAUSE_MILLIS + polls * 25, MAX_PAUSE_MILLIS);
    }

    /** Looks at the stacks of the executors, which are given by their first tasks. That needs no wrapper around each component. */
    void poll(List<Integer> executors) {
        polls++;
        Thread.getAllStackTraces().forEach((thread, stack) -> {
            if (isInLoop(stack)) {
                looping.add(thread);
            }
        });
        complete = looping.size() >= executors.size(); // A component may rename its thread, so the names only say whom to blame.
        Set<Integer> started = looping.stream().map(thread -> EXECUTOR_THREAD.matcher(thread.getName())).filter(Matcher::find)
                .map(name -> Integer.valueOf(name.group(1))).collect(Collectors.toSet());
        starting = executors.stream().filter(task -> !complete && task > 0 && !started.contains(task)).sorted().toList();
    }

    /** An executor's own {@code call} initializes its components, and returns the body of its loop, which is an inner class. */
    private static boolean isInLoop(StackTraceElement[] stack) {
        for (int i = 1; i < stack.length; i++) {
            if (stack[i].getClassName().startsWith("org.apache.storm.utils.Utils$") && stack[i].getMethodName().equals("run")) {
                return stack[i - 1].getClassName().matches("org\\.apache\\.storm\\.executor\\..*Executor\\$\\d+");
            }
        }
        return false;
    }

    /** Returns the members of the report's JSON object, as Go's package thrift/monitor defines them. */
    String report() {
        if (starting.isEmpty()) {
            return "\"started\":" + complete;
        }
        return starting.stream().limit(MAX_LISTED).map(String::valueOf).collect(Collectors.joining(",", "\"started\":false,\"starting\":[", "]"));
    }
}
