// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsResult;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ties each commit to the id of its topic. A tool may restore a commit for a topic that was created again, or copy it to a mirror, and nothing in
 * the records reveals that. If the brokers do not give an id, the one in the commit from which a partition continues
 * stands in for it, so that a failed look-up changes no position. Without either, no ranges are written or read.
 * java/FORMAT.md has the format.
 */
final class TopicIds {
    private static final Logger LOG = LoggerFactory.getLogger(TopicIds.class);
    private static final String MARK = " gust-topic:";
    private static final Pattern MARKED = Pattern.compile(MARK + "([\\w-]+)");
    /** Brokers before 2.8 give this id to every topic. */
    private static final String NO_ID = "AAAAAAAAAAAAAAAAAAAAAA";

    private final Map<String, Object> properties;
    private final Task task;
    /** An id stays while its topic is assigned, because the ledgers' offsets belong to that id even if the topic is created again. */
    private final Map<String, String> ids = new ConcurrentHashMap<>();
    /** The ids in the commits from which the partitions have continued. */
    private final Map<TopicPartition, String> inheritedIds = new ConcurrentHashMap<>();
    private final long refreshNanos;
    private final Set<String> recreated = new HashSet<>();
    /** It is null until the first look-up. */
    private volatile Admin admin;
    /** The look-up in progress, or null. */
    private Future<?> refresh;
    private long refreshedAt = System.nanoTime();
    private boolean warned;

    TopicIds(SpoutParts parts, Task task) {
        this.task = task;
        refreshNanos = TimeUnit.MILLISECONDS.toNanos(parts.refreshPeriodMillis());
        properties = new HashMap<>(parts.properties());
        properties.keySet().removeAll(List.of("client.id", "interceptor.classes", "metric.reporters"));
    }

    /** Finds the ids of the topics that are new in an assignment. It waits for the brokers, as the spout does for the offsets. */
    void follow(Collection<?> partitions) {
        Set<String> topics = partitions.stream().map(partition -> ((TopicPartition) partition).topic()).collect(Collectors.toSet());
        ids.keySet().retainAll(topics);
        inheritedIds.keySet().retainAll(partitions);
        recreated.retainAll(topics);
        refresh = null;
        List<String> added = topics.stream().filter(topic -> !ids.containsKey(topic)).toList();
        if (added.isEmpty() || !task.feedsState()) {
            return;
        }
        Map<String, String> found = find(added);
        added.forEach(topic -> ids.put(topic, found.getOrDefault(topic, NO_ID)));
        if (ids.containsValue(NO_ID) && !warned) {
            warned = true;
            task.notice("has not got the ids of its topics, so it cannot recognize a topic that was created again, and the records that are finished"
                    + " beyond an open one may count twice after a restart. Use kafka-clients and brokers of release 2.8 or later. The worker's log"
                    + " has the cause of a look-up that has failed.");
        }
    }

    /** Returns the assigned topics that have got another id. It looks as often as the spout does for partitions, and does not wait. */
    Set<String> recreated() {
        if (refresh != null && refresh.isDone()) {
            noteRecreated(refresh);
            refresh = null;
        } else if (refresh == null && System.nanoTime() - refreshedAt >= refreshNanos) {
            refreshedAt = System.nanoTime();
            List<String> known = ids.keySet().stream().filter(topic -> !ids.get(topic).equals(NO_ID)).toList();
            refresh = known.isEmpty() ? null : describe(known);
        }
        return recreated.isEmpty() ? Set.of() : Set.copyOf(recreated);
    }

    /** Asks the brokers whether an assigned topic has got another id, and waits for them. */
    boolean isRecreated(String topic) {
        if (!recreated.contains(topic) && !ids.getOrDefault(topic, NO_ID).equals(NO_ID)) {
            noteRecreated(describe(List.of(topic)));
        }
        return recreated.contains(topic);
    }

    private void noteRecreated(Future<?> answer) {
        try {
            idsIn(answer).forEach((topic, id) -> {
                if (!id.equals(NO_ID) && !id.equals(ids.getOrDefault(topic, id))) {
                    recreated.add(topic);
                }
            });
        } catch (ExecutionException | ReflectiveOperationException e) {
            LOG.debug("Spout {} cannot get the ids of its topics", task.component(), e); // The topic may be gone at present.
        }
    }

    private Map<String, String> find(List<String> topics) {
        try {
            return idsIn(describe(topics));
        } catch (ExecutionException | ReflectiveOperationException e) {
            LOG.warn("Spout {} cannot get the ids of the topics {}", task.component(), topics, e);
            return Map.of();
        }
    }

    private Future<?> describe(List<String> topics) {
        try {
            TopicDescription.class.getMethod("topicId"); // Clients before 2.8 lack it, and so open no connection.
            if (admin == null) {
                admin = Admin.create(properties);
            }
            return (Future<?>) allDescriptions().invoke(admin.describeTopics(topics));
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static Map<String, String> idsIn(Future<?> answer) throws ExecutionException, ReflectiveOperationException {
        Map<String, String> found = new HashMap<>();
        try {
            for (Map.Entry<?, ?> topic : ((Map<?, ?>) answer.get()).entrySet()) {
                found.put((String) topic.getKey(), TopicDescription.class.getMethod("topicId").invoke(topic.getValue()).toString());
            }
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
        return found;
    }

    void close() {
        if (admin != null) {
            admin.close(Duration.ZERO);
        }
    }

    /** Release 3.1 has renamed the method. */
    private static Method allDescriptions() throws NoSuchMethodException {
        try {
            return DescribeTopicsResult.class.getMethod("allTopicNames");
        } catch (NoSuchMethodException e) {
            return DescribeTopicsResult.class.getMethod("all");
        }
    }

    /** Reports whether a commit is known to name another id than the topic has. */
    boolean isOfAnotherTopic(TopicPartition partition, String metadata) {
        String committed = idIn(metadata);
        String present = ids.getOrDefault(partition.topic(), NO_ID);
        boolean bothKnown = !committed.equals(NO_ID) && !present.equals(NO_ID);
        return bothKnown && !committed.equals(present);
    }

    private static String idIn(String metadata) {
        Matcher marked = MARKED.matcher(metadata);
        return marked.find() ? marked.group(1) : NO_ID;
    }

    private String idOf(TopicPartition partition) {
        String present = ids.getOrDefault(partition.topic(), NO_ID);
        return present.equals(NO_ID) ? inheritedIds.getOrDefault(partition, NO_ID) : present;
    }

    /** Returns the text to append to Storm's metadata, or nothing if even its shortest form has more than {@code room} characters. */
    Optional<String> encode(TopicPartition partition, Position position, int room) {
        String id = idOf(partition);
        if (id.equals(NO_ID)) {
            return Optional.of("");
        }
        String mark = MARK + id;
        if (mark.length() > room) {
            return Optional.empty();
        }
        return RangeText.encode(task.ownerOf(id, partition.toString()), position, room - mark.length()).map(mark::concat);
    }

    /** Reads the commit from which a partition continues. Its ranges count only if they were written for the topic's id. */
    Position inherit(TopicPartition partition, long offset, String metadata) {
        if (task.feedsState()) {
            inheritedIds.put(partition, idIn(metadata));
        }
        return RangeText.decode(task.ownerOf(idOf(partition), partition.toString()), offset, metadata);
    }
}
