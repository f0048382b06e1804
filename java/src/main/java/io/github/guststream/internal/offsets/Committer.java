// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the positions that have changed to the group's coordinator. One asynchronous commit is in flight at a time, so they arrive in order. */
final class Committer {
    private static final Logger LOG = LoggerFactory.getLogger(Committer.class);
    /** A supervisor allows three seconds for the whole shutdown of a worker. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(2);

    private final Consumer<?, ?> consumer;
    private final String stormsMetadata;
    private final TopicIds topicIds;
    private final Task task;
    /** What the broker is known to have. */
    private final Map<TopicPartition, OffsetAndMetadata> stored = new ConcurrentHashMap<>();
    private boolean inFlight;
    private boolean failing;
    private boolean refusesRanges;
    /** An error that would have ended the worker on Storm too, or null. */
    private Exception fatal;

    Committer(SpoutParts parts, TopicIds topicIds, Task task) {
        consumer = parts.consumer;
        stormsMetadata = parts.metadata.getCommitMetadata();
        this.topicIds = topicIds;
        this.task = task;
    }

    /** Forgets all other partitions, so that one which returns is committed again. */
    void retain(Set<TopicPartition> partitions) {
        stored.keySet().retainAll(partitions);
    }

    /** Takes the answer to the commit in flight if it has arrived, and reports whether the next may follow. It does not wait. */
    boolean isReady() {
        // The consumer reads answers only during its calls, and the spout may not poll for a long time. An empty commit sends nothing.
        // The first call reads the answer, and the second runs its callback.
        for (int call = 0; call < 2 && inFlight; call++) {
            consumer.commitAsync(Map.of(), (offsets, failure) -> { });
        }
        throwIfFatal();
        return !inFlight;
    }

    boolean hasStoredAny() {
        return !stored.isEmpty();
    }

    boolean isFailing() {
        return failing;
    }

    /** Begins to commit the positions, and reports whether all of them were stored already. No commit may be in flight. */
    boolean send(Map<TopicPartition, Position> positions) {
        Map<TopicPartition, OffsetAndMetadata> changed = changed(positions);
        if (changed.isEmpty()) {
            return true;
        }
        inFlight = true;
        stored.keySet().removeAll(changed.keySet());
        consumer.commitAsync(changed, (offsets, failure) -> {
            inFlight = false;
            ended(changed, failure);
        });
        return false;
    }

    /** Commits the positions after any commit in flight, and waits briefly. It reports whether they are stored. */
    boolean sendAndWait(Map<TopicPartition, Position> positions) {
        boolean hadRanges = !refusesRanges;
        Map<TopicPartition, OffsetAndMetadata> changed = changed(positions);
        if (changed.isEmpty()) {
            return true;
        }
        stored.keySet().removeAll(changed.keySet());
        try {
            consumer.commitSync(changed, LONGEST_WAIT);
            ended(changed, null);
            return true;
        } catch (KafkaException e) {
            ended(changed, e);
        }
        throwIfFatal();
        return hadRanges && refusesRanges && sendAndWait(positions);
    }

    private Map<TopicPartition, OffsetAndMetadata> changed(Map<TopicPartition, Position> positions) {
        Map<TopicPartition, OffsetAndMetadata> changed = new HashMap<>();
        positions.forEach((partition, position) -> {
            String ranges = refusesRanges ? "" : topicIds.encode(partition, position);
            OffsetAndMetadata commit = new OffsetAndMetadata(position.offset(), stormsMetadata + ranges);
            if (!commit.equals(stored.get(partition))) {
                changed.put(partition, commit);
            }
        });
        return changed;
    }

    private void ended(Map<TopicPartition, OffsetAndMetadata> sent, Exception failure) {
        if (failure == null) {
            stored.putAll(sent);
        } else if (failure instanceof OffsetMetadataTooLarge && hasRanges(sent)) {
            refusesRanges = true;
            task.notice("cannot store which records are finished beyond an open one, so those count twice after a restart."
                    + " Raise the brokers' offset.metadata.max.bytes to 4096.");
        } else if (!(failure instanceof RetriableException)) {
            fatal = failure;
        } else if (!failing) {
            LOG.warn("Spout {} cannot commit its offsets; trying again", task.component(), failure);
        }
        failing = failure != null;
    }

    private boolean hasRanges(Map<TopicPartition, OffsetAndMetadata> sent) {
        return sent.values().stream().anyMatch(commit -> !commit.metadata().equals(stormsMetadata));
    }

    private void throwIfFatal() {
        Exception cause = fatal;
        fatal = null;
        if (cause != null) {
            throw new IllegalStateException("Spout " + task.component() + " cannot commit its offsets: " + cause, cause);
        }
    }
}
