// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * What a spout reads, as Storm's connector publishes it in the spout's conf. A part that is unknown is empty.
 *
 * @param topics names with commas between them, or a regular expression
 */
record Subscription(String group, String brokers, String topics) {
    private static final Pattern NAMES = Pattern.compile("[\\w.,-]+");

    /** Reads a spout's own conf, and the properties that gust.kafka.spouts gives that spout. */
    static Subscription of(Map<String, Object> conf, Map<String, String> replaced) {
        String group = replaced.getOrDefault("group.id", textOf(conf.get("config.groupid")));
        String brokers = replaced.getOrDefault("bootstrap.servers", textOf(conf.get("config.bootstrap.servers")));
        return new Subscription(group, brokers, textOf(conf.get("config.topics")));
    }

    private static String textOf(Object value) {
        return value == null ? "" : value.toString();
    }

    /** Reports whether two spouts may commit offsets for the same partition to the same group. */
    boolean mayShareOffsetsWith(Subscription other) {
        boolean sameGroup = !group.isEmpty() && group.equals(other.group);
        return sameGroup && mayShareBrokers(other) && mayShareTopics(other);
    }

    private boolean mayShareBrokers(Subscription other) {
        boolean unknown = brokers.isEmpty() || other.brokers.isEmpty();
        return unknown || !Collections.disjoint(split(brokers), split(other.brokers));
    }

    private boolean mayShareTopics(Subscription other) {
        if (hasNames()) {
            return split(topics).stream().anyMatch(other::mayRead);
        }
        return !other.hasNames() || other.mayShareTopics(this);
    }

    private boolean hasNames() {
        return NAMES.matcher(topics).matches();
    }

    boolean mayRead(String topic) {
        if (hasNames()) {
            return split(topics).contains(topic);
        }
        try {
            return topics.isEmpty() || Pattern.matches(topics, topic);
        } catch (PatternSyntaxException e) {
            return true; // A filter of the user's may describe its topics in any way.
        }
    }

    private static List<String> split(String list) {
        return Arrays.stream(list.split(",")).map(String::strip).toList();
    }
}
