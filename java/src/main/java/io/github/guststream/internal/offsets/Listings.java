// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Answers the spout's periodic search for new partitions. Without a broker that search would block the executor, and so the acks, for a minute.
 * The previous answer serves instead, but only for that minute, so that a broker that is merely slow cannot hide a new partition for good.
 */
final class Listings {
    private static final Duration LONGEST_WAIT = Duration.ofMillis(500);
    private static final long LONGEST_USE_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** The key of the list of all topics, which is no topic's name. */
    private static final String ALL = "*";

    private record Answer(Object value, long time) {}

    private final Consumer<?, ?> consumer;
    private final Map<String, Answer> answers = new HashMap<>();

    Listings(Consumer<?, ?> consumer) {
        this.consumer = consumer;
    }

    Object partitionsFor(String topic) {
        return answer(topic, () -> consumer.partitionsFor(topic, LONGEST_WAIT), () -> consumer.partitionsFor(topic));
    }

    Object listTopics() {
        return answer(ALL, () -> consumer.listTopics(LONGEST_WAIT), consumer::listTopics);
    }

    private Object answer(String key, Supplier<Object> briefly, Supplier<Object> patiently) {
        Answer previous = answers.get(key);
        if (previous == null || System.nanoTime() - previous.time() > LONGEST_USE_NANOS) {
            return remember(key, patiently.get());
        }
        try {
            return remember(key, briefly.get());
        } catch (TimeoutException e) {
            return previous.value();
        }
    }

    private Object remember(String key, Object value) {
        answers.put(key, new Answer(value, System.nanoTime()));
        return value;
    }
}
