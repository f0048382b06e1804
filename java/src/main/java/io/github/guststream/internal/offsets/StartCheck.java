// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Keeps a spout from its first assignment while that would make its state count many records twice, or lack them. */
final class StartCheck {
    /** This is the consumer's default for the spout's own look-ups. */
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);
    private static final String RESET = ". To continue elsewhere, first reset the group's offsets with kafka-consumer-groups.";

    private final SpoutParts parts;
    private final Starts starts;
    private final Task task;
    /** It is null until the check has been made. */
    private BooleanSupplier accepted;
    private boolean passed;

    StartCheck(SpoutParts parts, Starts starts, Task task) {
        this.parts = parts;
        this.starts = starts;
        this.task = task;
        passed = !task.feedsState();
    }

    /** Reports whether the spout may read. The first call waits for the brokers. */
    boolean passes() {
        if (!passed) {
            if (accepted == null) {
                accepted = check();
            }
            passed = accepted.getAsBoolean();
        }
        return passed;
    }

    private BooleanSupplier check() {
        Set<TopicPartition> partitions = parts.subscribed();
        starts.existed(partitions);
        boolean restarted = task.hasStarted();
        boolean hasHistory = restarted || task.feedsStoredState();
        if (partitions.isEmpty() || !hasHistory) {
            return () -> true;
        }
        Map<TopicPartition, OffsetAndMetadata> commits = parts.committed(partitions, LONGEST_WAIT);
        List<TopicPartition> known = partitions.stream().filter(partition -> restarted || task.hasRead(partition.topic())).toList();
        // The spout renews all its offsets together, so a partition that lacks one beside others that have one is new.
        if (!known.isEmpty() && known.stream().allMatch(partition -> commits.get(partition) == null) && hasRecords(known)) {
            String effect = parts.strategy().endsWith("LATEST") ? "skip the records that it has not read" : "count all records again";
            return task.halt("expired", "its consumer group has lost its offsets, so the spout would " + effect + ", unless its topics were created again"
                    + RESET);
        }
        if (partitions.stream().anyMatch(partition -> starts.wouldRepeat(partition, commits.get(partition)))) {
            return task.halt("foreign", "its group's offsets are not known to match the stored state, as after an import or the commit of another program,"
                    + " so the strategy EARLIEST would count all records again" + RESET);
        }
        return () -> true;
    }

    private boolean hasRecords(List<TopicPartition> partitions) {
        return parts.consumer.endOffsets(partitions).values().stream().anyMatch(end -> end > 0);
    }
}
