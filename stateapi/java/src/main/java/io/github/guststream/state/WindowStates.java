// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.util.List;
import java.util.OptionalLong;
import org.apache.storm.task.TopologyContext;

/**
 * Keeps the three states of a persistent window consistent with each other when a task starts.
 *
 * <p>Storm's PersistentWindowedBoltExecutor reads them before the checkpoint spout has finished an interrupted checkpoint, and does not read
 * them again. It may then hold the tuples of one checkpoint and the count of another, and every later count-based window would be too
 * short, or empty.
 *
 * <p>So what the executor reads must be what the states hold after the recovery, whether that commits or rolls back. If one of them has
 * committed the checkpoint, the others will, and the prepared changes are right. Otherwise the prepared changes are replaced by none. That
 * loses no acked tuple, because a task acks only after it has committed. A crash between two replacements leaves the same choice to the
 * next task.
 */
final class WindowStates {
    private static final String TUPLES = "-window";
    private static final String PARTITIONS = "-window-partitions";
    /** Storm opens this one last, and reads none of them before. */
    private static final String POLICIES = "-window-systemstate";
    private static final String TASK_DATA = WindowStates.class.getName();

    private WindowStates() {}

    /** Takes each state that a task has opened. */
    static void opened(String namespace, TaskState state, TopologyContext context) {
        String task = context.getThisComponentId() + "-" + context.getThisTaskId();
        if (namespace.equals(task + TUPLES) || namespace.equals(task + PARTITIONS)) {
            context.setTaskData(TASK_DATA + namespace, state);
        } else if (namespace.equals(task + POLICIES) && context.getTaskData(TASK_DATA + task + TUPLES) instanceof TaskState tuples
                && context.getTaskData(TASK_DATA + task + PARTITIONS) instanceof TaskState partitions) {
            align(List.of(partitions, tuples, state));
        }
    }

    private static void align(List<TaskState> states) {
        for (TaskState state : states) {
            OptionalLong txid = state.preparedTxid();
            if (txid.isPresent() && states.stream().noneMatch(other -> other.hasCommitted(txid.getAsLong()))) {
                state.emptyPrepared();
            }
        }
    }
}
