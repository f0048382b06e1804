// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.util.List;
import java.util.function.Consumer;
import org.apache.storm.task.TopologyContext;
import org.slf4j.LoggerFactory;

/**
 * Keeps a persistent window consistent with its three states when a task starts.
 *
 * <p>Storm's PersistentWindowedBoltExecutor reads them before the checkpoint spout has finished an interrupted checkpoint, and does not read
 * them again. It may then hold the tuples of one checkpoint and the count of another, and every later count-based window would be too
 * short, or empty. So what the executor reads must be what the states hold after the recovery.
 *
 * <p>Storm prepares, commits and rolls back the bolt's own state after the other three. If it is not prepared while one of them is, the
 * task never acked the prepare, the recovery will roll back, and that is done at once. If it is prepared, the outcome is unknown, and the
 * executor reads the prepared changes. They cannot be dropped, because windows emit unanchored tuples that nobody would replay. If the
 * recovery rolls them back, the worker ends, and the next one reads the previous checkpoint. An exception would not do: Storm catches it.
 */
final class WindowStates {
    private static final String TUPLES = "-window";
    private static final String PARTITIONS = "-window-partitions";
    /** Storm opens this one last, and reads none of them before. */
    private static final String POLICIES = "-window-systemstate";
    private static final String TASK_DATA = WindowStates.class.getName();

    /** Tells Nimbus that the end of the worker is no fault of its version. It is monitor.PlannedExit in Go. */
    private static final int PLANNED_EXIT = 75;

    /** Ends the worker with a reason. Tests replace it. */
    static Consumer<String> exit = WindowStates::halt;

    private WindowStates() {}

    /** Skips Storm's shutdown hooks, which would replace the exit code after a second. */
    private static void halt(String reason) {
        LoggerFactory.getLogger(WindowStates.class).warn(reason);
        Runtime.getRuntime().halt(PLANNED_EXIT);
    }

    /** Takes each state that a task has opened. */
    static void opened(String namespace, TaskState state, TopologyContext context) {
        String task = context.getThisComponentId() + "-" + context.getThisTaskId();
        if (namespace.equals(task) || namespace.equals(task + TUPLES) || namespace.equals(task + PARTITIONS)) {
            context.setTaskData(TASK_DATA + namespace, state);
        } else if (namespace.equals(task + POLICIES) && context.getTaskData(TASK_DATA + task) instanceof TaskState own
                && context.getTaskData(TASK_DATA + task + TUPLES) instanceof TaskState tuples
                && context.getTaskData(TASK_DATA + task + PARTITIONS) instanceof TaskState partitions) {
            align(task, own, List.of(partitions, tuples, state));
        }
    }

    private static void align(String task, TaskState own, List<TaskState> window) {
        if (window.stream().noneMatch(TaskState::isPrepared)) {
            return;
        }
        if (own.isPrepared()) {
            own.afterRollback(() -> exit.accept("the worker restarts so that task " + task + " reads its window again after a rollback"));
        } else {
            window.forEach(TaskState::rollback);
        }
    }
}
