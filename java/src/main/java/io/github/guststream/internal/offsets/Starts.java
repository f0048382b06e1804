// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Shows the spout those committed offsets as its own at which it is to continue, so that it does not apply its first-poll strategy again. */
final class Starts {
    /** Finds the stem and the time of the id in Storm's metadata. An id is STEM-COUNTER-SECONDS. */
    private static final Pattern TOPOLOGY_ID = Pattern.compile("\"topologyId\":\"([^\"]*)-\\d+-(\\d{1,18})\"");

    private final SpoutParts parts;
    private final TopicIds topicIds;
    private final Task task;
    private final boolean restarted;
    /** The positions at which the partitions of the assignment in progress continue. */
    private final Map<TopicPartition, Position> continuing = new HashMap<>();
    private final StartReport report = new StartReport();
    private boolean hadPartitions;
    /** The partitions of all tasks when this one began. */
    private Set<TopicPartition> initial = Set.of();

    Starts(SpoutParts parts, TopicIds topicIds, Task task) {
        this.parts = parts;
        this.topicIds = topicIds;
        this.task = task;
        restarted = Start.ignoresOffsets(parts.strategy()) && task.hasStarted();
    }

    void existed(Set<TopicPartition> partitions) {
        initial = partitions;
    }

    /** Reports whether the spout would read a partition again whose records the stored state may have. The commit may be null. */
    boolean wouldRepeat(TopicPartition partition, OffsetAndMetadata found) {
        if (found == null || found.offset() == 0 || !task.feedsStoredState() || !parts.strategy().equals("EARLIEST")) {
            return false;
        }
        Start.Author author = authorOf(partition, found);
        return author == Start.Author.FORMER_STATE ? task.stateIsForeign() : author == Start.Author.STRANGER;
    }

    /** Returns what the spout sees in place of a commit, which may be null. */
    OffsetAndMetadata show(TopicPartition partition, OffsetAndMetadata found) {
        continuing.remove(partition);
        if (found == null) {
            return withoutOffset(partition);
        }
        Start.Author author = authorOf(partition, found);
        boolean otherTopic = topicIds.isOfAnotherTopic(partition, metadataOf(found));
        return switch (Start.of(author, otherTopic, parts.strategy(), task.continued(), restarted)) {
            case AS_ON_STORM -> asOnStorm(partition, found, author);
            case CONTINUES -> continued(partition, found, author);
            case FROM_THE_BEGINNING -> fromTheBeginning(partition);
        };
    }

    /** A partition that appears while the task runs is new, so the state lacks all its records. */
    private OffsetAndMetadata withoutOffset(TopicPartition partition) {
        boolean appeared = hadPartitions || !initial.contains(partition);
        if (appeared && task.feedsState()) {
            return new OffsetAndMetadata(beginningOf(partition), parts.metadata.getCommitMetadata());
        }
        if (task.feedsStoredState() || restarted) {
            report.withoutOffset(partition.toString());
        }
        return null;
    }

    private OffsetAndMetadata asOnStorm(TopicPartition partition, OffsetAndMetadata found, Start.Author author) {
        boolean repeats = task.feedsStoredState() && parts.strategy().equals("EARLIEST");
        if (repeats && author == Start.Author.STRANGER) {
            report.ofStranger(partition.toString());
        }
        return found;
    }

    private OffsetAndMetadata fromTheBeginning(TopicPartition partition) {
        report.ofAnotherTopic(partition.toString());
        return new OffsetAndMetadata(beginningOf(partition), parts.metadata.getCommitMetadata());
    }

    private long beginningOf(TopicPartition partition) {
        return parts.consumer.beginningOffsets(Set.of(partition)).get(partition);
    }

    private OffsetAndMetadata continued(TopicPartition partition, OffsetAndMetadata found, Start.Author author) {
        long offset = found.offset();
        if (author != Start.Author.THIS_TOPOLOGY_ID && Start.ignoresOffsets(parts.strategy())) {
            // On Storm this spout would never meet an offset outside the log, so its auto.offset.reset must not decide.
            if (offset > parts.consumer.endOffsets(Set.of(partition)).get(partition)) {
                return found;
            }
            offset = Math.max(offset, beginningOf(partition));
        }
        Position committed = topicIds.inherit(partition, found.offset(), metadataOf(found));
        continuing.put(partition, committed);
        report.omitted(partition.toString(), committed.omitted());
        return new OffsetAndMetadata(offset, parts.metadata.getCommitMetadata());
    }

    private Start.Author authorOf(TopicPartition partition, OffsetAndMetadata found) {
        if (metadataOf(found).isEmpty()) {
            return Start.Author.OPERATOR;
        }
        if (parts.metadata.isOffsetCommittedByThisTopology(partition, found, Map.of())) {
            return Start.Author.THIS_TOPOLOGY_ID;
        }
        Matcher id = TOPOLOGY_ID.matcher(metadataOf(found));
        if (!id.find() || !task.isOwnStem(id.group(1))) {
            return Start.Author.STRANGER;
        }
        return Long.parseLong(id.group(2)) < task.stateSince() ? Start.Author.FORMER_STATE : Start.Author.PREDECESSOR;
    }

    private static String metadataOf(OffsetAndMetadata found) {
        return found.metadata() == null ? "" : found.metadata();
    }

    /** Returns the position of a partition that the spout has begun at an offset. It has ranges only if they were committed beside that offset. */
    Position take(TopicPartition partition, long offset) {
        Position committed = continuing.remove(partition);
        return committed != null && committed.offset() == offset ? committed : new Position(offset, List.of());
    }

    /** Ends an assignment that has partitions, and says where they may repeat or skip records. */
    void assigned() {
        hadPartitions = true;
        report.take(parts.strategy()).forEach(task::notice);
    }
}
