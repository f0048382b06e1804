// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.util.EnumSet;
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
    private final Set<Start.Author> warnedOf = EnumSet.noneOf(Start.Author.class);
    private boolean foundOffsets;

    Starts(SpoutParts parts, TopicIds topicIds, Task task) {
        this.parts = parts;
        this.topicIds = topicIds;
        this.task = task;
        restarted = Start.ignoresOffsets(parts.strategy()) && task.hasStarted();
    }

    /** Returns what the spout sees in place of a commit, which may be null. */
    OffsetAndMetadata show(TopicPartition partition, OffsetAndMetadata found) {
        continuing.remove(partition);
        if (found == null) {
            return null;
        }
        foundOffsets = true;
        Start.Author author = authorOf(partition, found);
        if (Start.of(author, parts.strategy(), task.continued(), restarted) == Start.AS_ON_STORM) {
            warnOfRepeats(author);
            return found;
        }
        long offset = found.offset();
        if (author != Start.Author.THIS_TOPOLOGY_ID && Start.ignoresOffsets(parts.strategy())) {
            // On Storm this spout would never meet an offset outside the log, so its auto.offset.reset must not decide.
            if (offset > parts.consumer.endOffsets(Set.of(partition)).get(partition)) {
                return found;
            }
            offset = Math.max(offset, parts.consumer.beginningOffsets(Set.of(partition)).get(partition));
        }
        continuing.put(partition, topicIds.decode(partition, found.offset(), metadataOf(found)));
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
        if (Long.parseLong(id.group(2)) < task.stateSince()) {
            return Start.Author.FORMER_STATE;
        }
        return topicIds.isOfAnotherTopic(partition, metadataOf(found)) ? Start.Author.OTHER_TOPIC : Start.Author.PREDECESSOR;
    }

    private void warnOfRepeats(Start.Author author) {
        boolean repeats = task.feedsStoredState() && parts.strategy().equals("EARLIEST");
        if (!repeats || !warnedOf.add(author)) {
            return;
        }
        if (author == Start.Author.OTHER_TOPIC) {
            task.notice("feeds stored state, but begins again, because its group's offsets were committed for a topic with another id, so"
                    + " records may count twice. To continue on a mirror, reset the group's offsets before the update.");
        } else if (author == Start.Author.STRANGER) {
            task.notice("feeds stored state, but begins again, because another topology or program has committed its group's offsets, so records"
                    + " may count twice. Give the spout a group.id of its own, and reset that group's offsets to where it should continue.");
        }
    }

    private static String metadataOf(OffsetAndMetadata found) {
        return found.metadata() == null ? "" : found.metadata();
    }

    /** Returns the position of a partition that the spout has begun at an offset. It has ranges only if they were committed beside that offset. */
    Position take(TopicPartition partition, long offset) {
        Position committed = continuing.remove(partition);
        return committed != null && committed.offset() == offset ? committed : new Position(offset, List.of());
    }

    /** Reports whether the group has had an offset for any partition so far. */
    boolean foundOffsets() {
        return foundOffsets;
    }
}
