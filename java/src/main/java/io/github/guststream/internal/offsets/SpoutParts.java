// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.storm.kafka.spout.KafkaSpout;
import org.apache.storm.kafka.spout.KafkaSpoutConfig;
import org.apache.storm.kafka.spout.KafkaTupleListener;
import org.apache.storm.kafka.spout.internal.CommitMetadataManager;
import org.apache.storm.kafka.spout.internal.OffsetManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The private members of an open KafkaSpout. The constructor finds all of them and changes none. */
final class SpoutParts {
    private static final Logger LOG = LoggerFactory.getLogger(SpoutParts.class);

    /** The spout's own consumer and listener, and not their replacements. */
    final Consumer<?, ?> consumer;
    final KafkaTupleListener listener;
    final Map<TopicPartition, OffsetManager> managers;
    final CommitMetadataManager metadata;
    final Object collector;

    private final Object spout;
    private final KafkaSpoutConfig<?, ?> config;
    private final Field consumerField = field("consumer");
    private final Field listenerField = field("tupleListener");
    private final Field rebalancerField = field("rebalanceListener");
    private final Field timerField = field("commitTimer");
    private final Method commit = KafkaSpout.class.getDeclaredMethod("commitOffsetsForAckedTuples");
    private final Method committed = committedMethod();

    @SuppressWarnings("unchecked")
    SpoutParts(Object spout) throws ReflectiveOperationException {
        this.spout = spout;
        commit.setAccessible(true);
        consumer = (Consumer<?, ?>) consumerField.get(spout);
        listener = (KafkaTupleListener) listenerField.get(spout);
        managers = (Map<TopicPartition, OffsetManager>) field("offsetManagers").get(spout);
        metadata = (CommitMetadataManager) field("commitMetadataManager").get(spout);
        config = (KafkaSpoutConfig<?, ?>) field("kafkaSpoutConfig").get(spout);
        collector = field("collector").get(spout);
        if (consumerField.getType() != Consumer.class) {
            throw new NoSuchFieldException("consumer of the type Consumer");
        }
        // Kafka's client has these members from release 2.1 on.
        ConsumerRecord.class.getMethod("leaderEpoch");
        Consumer.class.getMethod("commitSync", Map.class, Duration.class);
        Consumer.class.getMethod("position", TopicPartition.class, Duration.class);
        ConsumerRecords.class.getConstructor(Map.class);
    }

    private static Field field(String name) throws NoSuchFieldException {
        Field field = KafkaSpout.class.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    boolean isAtLeastOnce() {
        return config.getProcessingGuarantee() == KafkaSpoutConfig.ProcessingGuarantee.AT_LEAST_ONCE;
    }

    /** Reports whether the spout is open, and has no partition yet. */
    boolean isFresh() {
        return consumer != null && managers != null && managers.isEmpty();
    }

    String strategy() {
        return config.getFirstPollOffsetStrategy().name();
    }

    Map<String, Object> properties() {
        return config.getKafkaProps();
    }

    long refreshPeriodMillis() {
        return config.getPartitionRefreshPeriodMs();
    }

    long commitPeriodMillis() {
        return config.getOffsetsCommitPeriodMs();
    }

    /** Returns the partitions of all the spout's tasks. */
    Set<TopicPartition> subscribed() {
        return Set.copyOf(config.getTopicFilter().getAllSubscribedPartitions(consumer));
    }

    /** Counts the offsets that the spout remembers until its next commit. */
    long uncommitted() {
        return managers.values().stream().mapToLong(OffsetManager::getNumUncommittedOffsets).sum();
    }

    /** Takes some topics from the spout, as a change of its assignment does. Its next search for partitions gives them back. */
    void revoke(Set<String> topics) {
        try {
            ConsumerRebalanceListener rebalancer = (ConsumerRebalanceListener) rebalancerField.get(spout);
            Set<TopicPartition> others = new HashSet<>(consumer.assignment());
            others.removeIf(partition -> topics.contains(partition.topic()));
            rebalancer.onPartitionsRevoked(consumer.assignment());
            ((Consumer<?, ?>) consumerField.get(spout)).assign(others);
            rebalancer.onPartitionsAssigned(others);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Makes the commit of a spout that has its own consumer. */
    void commitAsStorm() {
        try {
            advance();
        } catch (RetriableException e) {
            LOG.warn("An early commit of the offsets has failed", e); // The spout itself goes on after this kind of error.
        }
    }

    /** Gives the spout another consumer and another listener, and turns off its own periodic commits. */
    void replace(Object otherConsumer, KafkaTupleListener otherListener) {
        try {
            consumerField.set(spout, otherConsumer);
            listenerField.set(spout, otherListener);
            timerField.set(spout, null);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Lets the spout move its offsets past the acked records, as it does for a commit of its own. */
    void advance() {
        call(commit, spout);
    }

    /** Returns the group's commits. A partition without one is absent or has null. */
    @SuppressWarnings("unchecked")
    Map<TopicPartition, OffsetAndMetadata> committed(Set<TopicPartition> partitions, Duration longestWait) {
        if (committed.getParameterTypes()[0] == Set.class) {
            return (Map<TopicPartition, OffsetAndMetadata>) call(committed, consumer, partitions, longestWait);
        }
        Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
        partitions.forEach(partition -> commits.put(partition, (OffsetAndMetadata) call(committed, consumer, partition, longestWait)));
        return commits;
    }

    /** Kafka's client takes a set of partitions from release 2.4 on, and a single one only before release 4.0. */
    private static Method committedMethod() throws NoSuchMethodException {
        try {
            return Consumer.class.getMethod("committed", Set.class, Duration.class);
        } catch (NoSuchMethodException e) {
            return Consumer.class.getMethod("committed", TopicPartition.class, Duration.class);
        }
    }

    static Object call(Method method, Object target, Object... args) {
        try {
            return method.invoke(target, args);
        } catch (InvocationTargetException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e.getCause());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }
}
