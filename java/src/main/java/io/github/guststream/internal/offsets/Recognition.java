// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import io.github.guststream.internal.storm.Linkage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.storm.daemon.StormCommon;
import org.apache.storm.spout.ISpout;
import org.apache.storm.spout.SpoutOutputCollector;

/** Checks everything about an open spout before anything in it is changed. */
final class Recognition {
    private static final String SPOUT = "org.apache.storm.kafka.spout.KafkaSpout";
    private static final String OTHER_CONNECTOR = "Use storm-kafka-client 2.x and kafka-clients 2.1 or later, without relocating their classes.";

    private Recognition() {}

    /**
     * Returns a tracker that is attached to the spout, or null if the spout runs as on Storm.
     *
     * @param rivals the other spouts that may commit the same offsets. The spout that began later would take their prompt commits for its own.
     */
    static Tracker attach(ISpout spout, Map<String, Object> conf, SpoutOutputCollector collector, Task task, List<String> rivals) {
        Class<?> stock = stockClassOf(spout.getClass());
        if (stock == null) {
            return refuse(task, "it is not Storm's KafkaSpout or a subclass, or its classes are relocated", "Give the KafkaSpout itself to setSpout.");
        }
        if (!StormCommon.hasAckers(conf)) {
            return refuse(task, "the topology has no ackers", "Run ackers.");
        }
        if (!rivals.isEmpty()) {
            return refuse(task, "it may read a topic with the same group.id as the spout \"" + rivals.get(0) + "\"", "Give each spout a group.id of its own.");
        }
        try {
            Optional<String> missing = Linkage.missingFor(Tracker.class);
            if (missing.isPresent()) {
                return refuse(task, "its connector lacks " + missing.get().split(" ")[0], OTHER_CONNECTOR);
            }
            return attach(spout, stock, new SpoutParts(spout), collector, task);
        } catch (ReflectiveOperationException | LinkageError | ClassCastException | IllegalArgumentException e) {
            return refuse(task, "its connector or Kafka's client differs from the known ones (" + e + ")", OTHER_CONNECTOR);
        }
    }

    private static Tracker attach(ISpout spout, Class<?> stock, SpoutParts parts, SpoutOutputCollector collector, Task task) throws NoSuchMethodException {
        if (!parts.isAtLeastOnce()) {
            return refuse(task, "its processing guarantee is not AT_LEAST_ONCE", "Use that guarantee.");
        }
        if (!parts.isFresh()) {
            return refuse(task, "its method open does not leave the spout as Storm's does", "Call super.open there, and not activate or nextTuple.");
        }
        if (!task.feedsState() && !parts.strategy().endsWith("LATEST")) {
            return null; // Without state, only a start at the end of a partition needs help.
        }
        boolean maySkip = parts.collector == collector && !overridesEmits(spout.getClass(), stock);
        if (!maySkip) {
            task.notice("overrides nextTuple or ack, or replaces its collector, so the records that are finished beyond an open one count twice"
                    + " after a restart. Move that code into a RecordTranslator or a KafkaTupleListener.");
        }
        task.watchForUnanchoredTuples();
        Tracker tracker = new Tracker(parts, task, maySkip);
        tracker.attach();
        return tracker;
    }

    /** Returns null if the spout is not recognized, or remembers no offsets. */
    static AckedOffsets ackedOffsetsOf(ISpout spout) {
        try {
            if (stockClassOf(spout.getClass()) == null || Linkage.missingFor(Tracker.class).isPresent()) {
                return null;
            }
            SpoutParts parts = new SpoutParts(spout);
            return parts.isAtLeastOnce() && parts.isFresh() ? new AckedOffsets(parts) : null;
        } catch (ReflectiveOperationException | LinkageError | ClassCastException | IllegalArgumentException e) {
            return null; // It runs as on Storm.
        }
    }

    private static Class<?> stockClassOf(Class<?> type) {
        return type == null || type.getName().equals(SPOUT) ? type : stockClassOf(type.getSuperclass());
    }

    private static boolean overridesEmits(Class<?> type, Class<?> stock) throws NoSuchMethodException {
        return type.getMethod("nextTuple").getDeclaringClass() != stock || type.getMethod("ack", Object.class).getDeclaringClass() != stock;
    }

    private static Tracker refuse(Task task, String reason, String remedy) {
        task.notice("runs as on Storm, so what it reads again after an update, a migration or a crash counts twice, because " + reason + ". " + remedy);
        return null;
    }
}
