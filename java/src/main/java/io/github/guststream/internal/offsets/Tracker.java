// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stands between a KafkaSpout and its consumer, and commits in the spout's place. It takes the records that a predecessor has finished out of each
 * poll, so to the spout they look compacted away. Only the executor's thread calls it, until the spout is closed.
 */
final class Tracker {
    private static final Logger LOG = LoggerFactory.getLogger(Tracker.class);

    private final SpoutParts parts;
    private final Task task;
    private final boolean maySkip;
    private final TopicIds topicIds;
    private final Starts starts;
    private final StartCheck startCheck;
    private final Committer committer;
    private final Listings listings;
    private final Map<TopicPartition, Ledger> ledgers = new HashMap<>();
    /** The offsets to which the spout has gone back since the last poll, in order to retry them. */
    private final Map<TopicPartition, Long> sought = new HashMap<>();
    private final long stormsNanos;
    private long lastCommit = System.nanoTime();
    private boolean assigning;

    Tracker(SpoutParts parts, Task task, boolean maySkip) {
        this.parts = parts;
        this.task = task;
        this.maySkip = maySkip;
        topicIds = new TopicIds(parts, task);
        starts = new Starts(parts, topicIds, task);
        startCheck = new StartCheck(parts, starts, task);
        listings = new Listings(parts.consumer);
        committer = new Committer(parts, topicIds, task);
        stormsNanos = TimeUnit.MILLISECONDS.toNanos(parts.commitPeriodMillis());
    }

    void attach() {
        Object consumer = Proxy.newProxyInstance(Consumer.class.getClassLoader(), new Class<?>[] {Consumer.class}, (self, method, args) -> call(method, args));
        parts.replace(consumer, new Listener(parts.listener, ledgers, this::assigned));
    }

    boolean mayStart() {
        return startCheck.passes();
    }

    /** Makes the spout begin those topics again that were created again. */
    void followTopics() {
        Set<String> recreated = topicIds.recreated();
        if (!recreated.isEmpty()) {
            LOG.warn("The topics {} of the spout {} were created again", recreated, task.component());
            parts.revoke(recreated);
        }
    }

    private Object call(Method method, Object[] args) throws Throwable {
        switch (method.getName()) {
            case "commitSync":
                return null; // The spout goes on as if it had committed, and the ledgers follow its offsets.
            case "committed":
                return showCommitted(args[0], forward(method, args));
            case "poll":
                return withoutFinished((ConsumerRecords<?, ?>) forward(method, args));
            case "partitionsFor":
                return args.length == 1 ? listings.partitionsFor((String) args[0]) : forward(method, args);
            case "listTopics":
                return args == null ? listings.listTopics() : forward(method, args);
            case "position":
                return assigning ? forward(method, args) : knownPosition((TopicPartition) args[0]);
            case "seek":
                if (!assigning && args[1] instanceof Long offset) {
                    sought.put((TopicPartition) args[0], offset);
                }
                return forward(method, args);
            case "assign":
                committer.sendAndWait(positions(usesRanges()));
                topicIds.follow((Collection<?>) args[0]);
                assigning = true;
                return forward(method, args);
            case "close":
                commitBeforeClose();
                topicIds.close();
                return forward(method, args);
            default:
                return forward(method, args);
        }
    }

    private Object forward(Method method, Object[] args) throws Throwable {
        try {
            return method.invoke(parts.consumer, args);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    /** Older connectors ask for one partition, and newer ones for a set. */
    private Object showCommitted(Object asked, Object found) {
        if (!assigning) {
            return found;
        }
        if (asked instanceof TopicPartition partition) {
            return starts.show(partition, (OffsetAndMetadata) found);
        }
        Map<Object, OffsetAndMetadata> shown = new HashMap<>();
        ((Map<?, ?>) found).forEach((partition, commit) -> shown.put(partition, starts.show((TopicPartition) partition, (OffsetAndMetadata) commit)));
        return shown;
    }

    /** The consumer would wait for a leader that is away. At an answer of 0 the spout goes back to its own offset, and passes over what it has emitted. */
    private Object knownPosition(TopicPartition partition) {
        try {
            return parts.consumer.position(partition, Duration.ZERO);
        } catch (TimeoutException e) {
            return 0L;
        }
    }

    /** Commits the first offsets before any record is emitted. Otherwise the next version could continue at an offset that this one has ignored. */
    private void assigned() {
        assigning = false;
        ledgers.keySet().retainAll(parts.managers.keySet());
        committer.retain(ledgers.keySet());
        parts.managers.forEach((partition, manager) ->
                ledgers.computeIfAbsent(partition, unused -> new Ledger(starts.take(partition, manager.getCommittedOffset()))));
        committer.sendAndWait(positions(usesRanges()));
        noteFirstCommit();
        if (!ledgers.isEmpty()) {
            starts.assigned();
        }
    }

    private void noteFirstCommit() {
        boolean matters = task.feedsState() || Start.ignoresOffsets(parts.strategy());
        if (matters && committer.hasStoredAny()) {
            task.noteStarted();
        }
    }

    private boolean usesRanges() {
        return maySkip && task.acksFollowState();
    }

    @SuppressWarnings("deprecation") // Only Kafka 4 has the other constructor, and the spout does not use what that adds.
    private <K, V> ConsumerRecords<K, V> withoutFinished(ConsumerRecords<K, V> polled) {
        Map<TopicPartition, List<ConsumerRecord<K, V>>> left = new HashMap<>();
        for (TopicPartition partition : polled.partitions()) {
            List<ConsumerRecord<K, V>> records = unfinished(partition, polled.records(partition));
            if (!records.isEmpty()) {
                left.put(partition, records);
            }
        }
        sought.clear();
        return new ConsumerRecords<>(left);
    }

    private <K, V> List<ConsumerRecord<K, V>> unfinished(TopicPartition partition, List<ConsumerRecord<K, V>> records) {
        Ledger ledger = ledgers.get(partition);
        if (!records.isEmpty() && ledger.hasPassed(records.get(0).offset()) && topicIds.isRecreated(partition.topic())) {
            return List.of(); // They come again after followTopics.
        }
        if (!usesRanges()) {
            ledger.dropInherited();
        }
        List<ConsumerRecord<K, V>> left = new ArrayList<>(records.size());
        for (ConsumerRecord<K, V> record : records) {
            if (ledger.read(record.offset(), new Stamp(record.timestamp(), record.leaderEpoch().orElse(-1)))) {
                left.add(record);
            }
        }
        // The spout gives up the retry of a record that was compacted away only when it sees a later one.
        boolean retrying = sought.containsKey(partition) && ledger.isOpen(sought.get(partition));
        return left.isEmpty() && retrying ? records.stream().limit(1).toList() : left;
    }

    private Map<TopicPartition, Position> positions(boolean withRanges) {
        Map<TopicPartition, Position> positions = new HashMap<>();
        ledgers.forEach((partition, ledger) -> {
            ledger.passed(parts.managers.get(partition).getCommittedOffset());
            Position position = ledger.position();
            if (position != null) {
                positions.put(partition, withRanges ? position : new Position(position.offset(), List.of()));
            }
        });
        return positions;
    }

    /** Begins a commit if its period has passed. It does not wait for the broker. */
    void commitIfDue() {
        long now = System.nanoTime();
        boolean prompt = task.commitsPromptly() || committer.isFailing();
        long period = prompt ? Math.min(committer.period(now), stormsNanos) : stormsNanos;
        if (now - lastCommit >= period) {
            commitEarly();
        }
    }

    /** Begins a commit while the bolts go on. Where they may hold acked records, it names no more as finished than Storm's would. */
    void commitEarly() {
        commit(usesRanges() && task.commitsPromptly());
    }

    /** Begins a commit unless one has only just failed, and reports whether the present position is stored. It does not wait for the broker. */
    boolean commitNow() {
        if (!committer.isReady()) {
            return false;
        }
        long now = System.nanoTime();
        boolean backsOff = committer.isFailing() && now - lastCommit < committer.period(now);
        return !backsOff && commit(usesRanges());
    }

    private boolean commit(boolean withRanges) {
        lastCommit = System.nanoTime();
        parts.advance();
        if (!committer.isReady()) {
            return false;
        }
        noteFirstCommit();
        return committer.send(positions(withRanges));
    }

    /** Commits, and waits briefly for the broker. */
    void commitAndWait() {
        parts.advance();
        if (!committer.sendAndWait(positions(usesRanges()))) {
            LOG.warn("Spout {} has not stored its position, so its last records may be read again", task.component());
        }
    }

    private void commitBeforeClose() {
        try {
            commitAndWait();
        } catch (RuntimeException e) {
            LOG.warn("Spout {} has not stored its position before its end", task.component(), e);
        }
    }
}
