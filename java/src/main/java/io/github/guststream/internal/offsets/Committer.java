// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the positions that have changed to the group's coordinator. One asynchronous commit is in flight at a time, so they arrive in order.
 * No failure ends the worker, because the error of a broker that limits commits cannot be told from other errors.
 */
final class Committer {
    private static final Logger LOG = LoggerFactory.getLogger(Committer.class);
    /** A supervisor allows three seconds for the whole shutdown of a worker. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(2);
    /** This is the brokers' default for offset.metadata.max.bytes. */
    private static final int DEFAULT_METADATA_LIMIT = 4096;
    /** This many refusals without a success between them are reported. */
    private static final int LASTING_REFUSALS = 5;

    private final Consumer<?, ?> consumer;
    private final Runnable runCallbacks;
    private final String stormsMetadata;
    private final TopicIds topicIds;
    private final Task task;
    private final StoredCommits stored;
    private final Pace pace = new Pace();
    private int metadataLimit = DEFAULT_METADATA_LIMIT;
    private boolean inFlight;
    private long sentAt;
    /** Whether the last commit that was sent has lengthened the period already. */
    private boolean slowed;
    private boolean failing;
    private int refusals;
    private boolean warnedOfRoom;

    Committer(SpoutParts parts, TopicIds topicIds, Task task) {
        consumer = parts.consumer;
        runCallbacks = Callbacks.of(consumer);
        stormsMetadata = parts.metadata.getCommitMetadata();
        stored = new StoredCommits(parts);
        this.topicIds = topicIds;
        this.task = task;
    }

    /** Forgets all other partitions, so that one which returns is committed again. */
    void retain(Set<TopicPartition> partitions) {
        stored.retain(partitions);
    }

    /** Takes the answer to the commit in flight if it has arrived, and reports whether the next may follow. It does not wait. */
    boolean isReady() {
        // With the classic protocol, the first call reads the answer, and the second runs its callback.
        for (int call = 0; call < 2 && inFlight; call++) {
            runCallbacks.run();
        }
        if (inFlight && System.nanoTime() - sentAt >= Pace.SLOW_ANSWER) {
            slowDown();
        }
        return !inFlight;
    }

    boolean hasStoredAny() {
        return !stored.isEmpty();
    }

    boolean isFailing() {
        return failing;
    }

    /** Returns the time to leave between two prompt commits, in nanoseconds. */
    long period(long now) {
        return pace.period(now);
    }

    /** Begins to commit the positions, and reports whether all of them were stored already. No commit may be in flight. */
    boolean send(Map<TopicPartition, Position> positions) {
        Map<TopicPartition, OffsetAndMetadata> changed = changed(positions);
        if (changed.isEmpty()) {
            return true;
        }
        inFlight = true;
        begin(changed);
        consumer.commitAsync(changed, (offsets, failure) -> {
            inFlight = false;
            ended(changed, failure);
        });
        return false;
    }

    /** Commits the positions after any commit in flight, and waits briefly. It reports whether they are stored. */
    boolean sendAndWait(Map<TopicPartition, Position> positions) {
        int limitBefore = metadataLimit;
        Map<TopicPartition, OffsetAndMetadata> changed = changed(positions);
        if (changed.isEmpty()) {
            return true;
        }
        begin(changed);
        try {
            consumer.commitSync(changed, LONGEST_WAIT);
            ended(changed, null);
            return true;
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException e) {
            ended(changed, e);
        }
        return metadataLimit < limitBefore && sendAndWait(positions);
    }

    private Map<TopicPartition, OffsetAndMetadata> changed(Map<TopicPartition, Position> positions) {
        if (!failing && !inFlight) {
            stored.renewIfDue();
        }
        Map<TopicPartition, OffsetAndMetadata> changed = new HashMap<>();
        positions.forEach((partition, position) -> {
            OffsetAndMetadata commit = new OffsetAndMetadata(position.offset(), metadataOf(partition, position));
            if (!stored.has(partition, commit)) {
                changed.put(partition, commit);
            }
        });
        return changed;
    }

    private String metadataOf(TopicPartition partition, Position position) {
        Optional<String> own = topicIds.encode(partition, position, metadataLimit - sizeOf(stormsMetadata));
        if (own.isEmpty() && !warnedOfRoom) {
            warnedOfRoom = true;
            task.notice("cannot store which records are finished beyond an open one, so those count twice after a restart."
                    + " Raise the brokers' offset.metadata.max.bytes to 4096.");
        }
        return stormsMetadata + own.orElse("");
    }

    private static int sizeOf(String metadata) {
        return metadata.getBytes(StandardCharsets.UTF_8).length;
    }

    private void begin(Map<TopicPartition, OffsetAndMetadata> commits) {
        stored.forget(commits.keySet());
        sentAt = System.nanoTime();
        slowed = false;
    }

    private void ended(Map<TopicPartition, OffsetAndMetadata> sent, Exception failure) {
        if (failure == null) {
            stored.add(sent);
            failing = false;
            refusals = 0;
            return;
        }
        int longest = sent.values().stream().mapToInt(commit -> sizeOf(commit.metadata())).max().orElse(0);
        if (failure instanceof OffsetMetadataTooLarge && longest > sizeOf(stormsMetadata)) {
            // The broker does not name its limit, so the next commit tries the power of two below the refused size.
            metadataLimit = Math.min(metadataLimit, Integer.highestOneBit(longest - 1));
        } else {
            failed(failure);
        }
    }

    private void failed(Exception failure) {
        if (!failing) {
            LOG.warn("Spout {} cannot commit its offsets; trying again", task.component(), failure);
        }
        failing = true;
        slowDown();
        if (failure instanceof RetriableException) {
            return;
        }
        refusals++;
        if (refusals == LASTING_REFUSALS) {
            task.reportRefusal(failure);
        }
    }

    private void slowDown() {
        if (!slowed) {
            slowed = true;
            pace.slowDown(System.nanoTime());
        }
    }
}
