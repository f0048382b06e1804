// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import io.github.guststream.internal.drain.Flags;
import io.github.guststream.internal.drain.Halt;
import io.github.guststream.internal.notice.Notices;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.storm.Config;
import org.apache.storm.task.IErrorReporter;
import org.apache.storm.task.TopologyContext;

/** What one task of a Kafka spout knows of its topology. */
final class Task {
    /** Go's package kafkaspout has the form of its value. */
    private static final String CONTINUED = "gust.kafka.position.continued";
    private static final String PROMPT = "gust.kafka.position.prompt";

    private final String component;
    private final String topologyName;
    private final String startedFlag;
    private final List<String> continued;
    private final String stem;
    private final long stateSince;
    private final Route route;
    private final IErrorReporter reporter;
    private final List<Subscription> read;
    private final boolean stateIsForeign;
    private final boolean prompt;
    private volatile boolean anchored = true;

    Task(Map<String, Object> conf, TopologyContext context, Route route, IErrorReporter reporter) {
        this.route = route;
        this.reporter = reporter;
        component = context.getThisComponentId();
        topologyName = String.valueOf(conf.get(Config.TOPOLOGY_NAME));
        startedFlag = "started-" + context.getThisTaskId();
        stem = context.getStormId().replaceFirst("-\\d+-\\d+$", "");
        Map<?, ?> entry = conf.get(CONTINUED) instanceof Map<?, ?> bySpout && bySpout.get(component) instanceof Map<?, ?> own ? own : Map.of();
        continued = entry.get("strategies") instanceof Collection<?> list ? list.stream().map(String::valueOf).toList() : List.of();
        stateSince = entry.get("since") instanceof Number seconds ? seconds.longValue() : 0;
        read = entry.get("read") instanceof Collection<?> topics ? topics.stream().map(text -> new Subscription("", "", text.toString())).toList() : List.of();
        stateIsForeign = context.getStormId().endsWith("-" + stateSince);
        prompt = conf.get(PROMPT) instanceof Map<?, ?> verdicts && Boolean.TRUE.equals(verdicts.get(component));
    }

    String component() {
        return component;
    }

    /** Names a partition of this topology, in any of its versions. */
    String ownerOf(String topicId, String partition) {
        return topologyName + "\n" + topicId + "\n" + partition;
    }

    /** Reports whether the ids with a stem are this topology's. In several sites, the stem also has the name of the home. */
    boolean isOwnStem(String other) {
        return other.equals(stem) || other.equals(topologyName);
    }

    /** Returns the time in the id of the first version that is known to have run with the stored state, in seconds. */
    long stateSince() {
        return stateSince;
    }

    /** Returns the first-poll strategies with which the spout continues from the offsets of another topology id. */
    List<String> continued() {
        return continued;
    }

    boolean feedsState() {
        return route.feedsState();
    }

    /** Reports whether some of that state existed before this topology id. */
    boolean feedsStoredState() {
        return continued.contains("EARLIEST");
    }

    /** Reports whether the stored state has got records of a topic through the spout's present group. */
    boolean hasRead(String topic) {
        return read.stream().anyMatch(subscription -> subscription.mayRead(topic));
    }

    /** Reports whether no earlier version is known to have run with the stored state, as after an import. */
    boolean stateIsForeign() {
        return stateIsForeign;
    }

    /** Reports whether a record's ack shows that the state has it. Otherwise Storm's long replay covers most of what a crash loses. */
    boolean acksFollowState() {
        return route.feedsState() && anchored;
    }

    /** It is also false if a bolt may hold acked records in memory, which Nimbus has decided. */
    boolean commitsPromptly() {
        return prompt && acksFollowState();
    }

    /** The same cause within one hour needs no second acceptance, so a worker may restart meanwhile. */
    BooleanSupplier halt(String cause, String text) {
        return new Halt(component, cause + TimeUnit.MILLISECONDS.toHours(System.currentTimeMillis()), text, reporter);
    }

    void watchForUnanchoredTuples() {
        UnanchoredTuples.watch(route.senders(), () -> anchored = false);
    }

    /** Reports whether an earlier process of this task has committed under this topology id. */
    boolean hasStarted() {
        return Flags.isSet(startedFlag);
    }

    void noteStarted() {
        Flags.set(startedFlag);
    }

    /** Says that the brokers keep refusing commits. Without state, that is an ordinary error of the spout. */
    void reportRefusal(Exception refusal) {
        if (!route.feedsState()) {
            reporter.reportError(refusal);
        }
        notice("has had its commits refused, so the records since its last commit count twice after a restart. It keeps trying. Check that it may use"
                + " its group, and that no other consumer has joined that group. The refusal was " + refusal.getClass().getSimpleName() + ".");
    }

    /** Says what weakens the guarantee, if the spout feeds state. The text continues a sentence that begins with the spout, and ends with a remedy. */
    void notice(String text) {
        if (route.feedsState()) {
            Notices.sendOfSpout(component, text, reporter);
        }
    }
}
