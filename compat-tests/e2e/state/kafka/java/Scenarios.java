// SPDX-License-Identifier: Apache-2.0

import io.github.guststream.internal.drain.StoresPosition;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.apache.storm.kafka.spout.KafkaSpout;
import org.apache.storm.kafka.spout.KafkaSpoutConfig;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.IRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Values;

/** Runs the methods that its arguments name, and prints "passed NAME" for each that does not throw. */
public final class Scenarios {
    private static final List<String> STRATEGIES = List.of("EARLIEST", "LATEST", "UNCOMMITTED_EARLIEST", "UNCOMMITTED_LATEST");
    private static final Map<String, Object> AS_ON_STORM = Map.of("gust.kafka.position", false);

    private Scenarios() {}

    public static void main(String[] names) throws Exception {
        Configurator.setRootLevel(Level.ERROR);
        for (String name : names) {
            try {
                scenario(name).invoke(null);
                System.out.println("passed " + name);
            } catch (InvocationTargetException e) {
                System.out.println("failed " + name);
                e.getCause().printStackTrace(System.out);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private static Method scenario(String name) {
        return Stream.of(Scenarios.class, CommitScenarios.class, ReleaseScenarios.class).flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> method.getName().equals(name)).findAny().orElseThrow();
    }

    static void expect(Object want, Object got) {
        if (!want.equals(got)) {
            throw new AssertionError("want " + want + ", got " + got);
        }
    }

    static void expectNotice(Run run, String text) {
        expect(List.of(true), run.notices.stream().map(notice -> notice.contains(text) ? true : notice).toList());
    }

    /** Returns a topic whose first version has left the record "5" open, and has finished all others up to "29". The record "30" is new. */
    private static Topic withAGap() throws Exception {
        Topic topic = new Topic(30);
        topic.submit().finish("29", "5"::equals);
        topic.write(List.of("30"));
        return topic;
    }

    static void anUpdateContinuesWithEachStrategy() throws Exception {
        for (String strategy : STRATEGIES) {
            Run second = withAGap().start(strategy, "words-2-200", Topic.UPDATE);
            expect(List.of("5", "30"), second.finish("30"));
            expect(List.of(), second.notices);
        }
    }

    static void otherStartsAreAsOnStorm() throws Exception {
        expect(Topic.numbers(0, 31), withAGap().start("EARLIEST", "words-2-200", Map.of()).finish("30"));
        expect(Topic.numbers(0, 31), withAGap().start("EARLIEST", "words-2-200", Topic.continued("LATEST")).finish("30"));
        expect(Topic.numbers(5, 31), withAGap().start("UNCOMMITTED_EARLIEST", "words-2-200", Map.of()).finish("30"));
        Topic topic = withAGap();
        Run latest = topic.start("LATEST", "words-2-200", Topic.continued("EARLIEST"));
        topic.write(List.of("31"));
        expect(List.of("31"), latest.finish("31"));
    }

    static void stormAndGustContinueFromEachOther() throws Exception {
        Topic topic = withAGap();
        expect(Topic.numbers(5, 31), topic.start("EARLIEST", "words-1-100", AS_ON_STORM).finish("30"));
        topic.write(List.of("31"));
        expect(List.of("31"), topic.update().finish("31"));
    }

    /** A test with a cluster continues from this commit. */
    static void leaveAGapForAnOlderRelease() throws Exception {
        Topic topic = new Topic("released", Map.of());
        topic.write(Topic.numbers(0, 10));
        topic.submit().finish("9", "7"::equals);
        expect(true, topic.committed().metadata().contains("8-10@"));
    }

    static void earliestIgnoresOffsetsThatHaveNotFedTheState() throws Exception {
        expect(Topic.numbers(0, 31), withAGap().start("EARLIEST", "words-3-300", Topic.continuedSince(200, "EARLIEST", "LATEST")).finish("30"));
        Topic topic = new Topic(30);
        topic.start("EARLIEST", "other-1-200", AS_ON_STORM).finish("20");
        Run update = topic.update();
        expect(Topic.numbers(0, 30), update.finish("29"));
        expect(true, update.notices.get(0).contains("would count all records again"));
    }

    static void theRangesOfAFormerStateAreIgnored() throws Exception {
        expect(Topic.numbers(5, 31), withAGap().start("UNCOMMITTED_EARLIEST", "words-3-300", Topic.continuedSince(200, "EARLIEST")).finish("30"));
    }

    static void aResetWins() throws Exception {
        for (String strategy : STRATEGIES) {
            Topic topic = withAGap();
            topic.setOffset(3, "");
            expect(Topic.numbers(3, 31), topic.start(strategy, "words-2-200", Topic.UPDATE).finish("30"));
        }
    }

    static void rangesBesideAnotherOffsetAreIgnored() throws Exception {
        Topic topic = withAGap();
        topic.setOffset(4, topic.committed().metadata());
        expect(Topic.numbers(4, 31), topic.update().finish("30"));
    }

    static void aSecondCrashAmongTheRangesLosesNothing() throws Exception {
        Topic topic = new Topic(200);
        Run first = topic.submit();
        first.readThrough("199", Set.of("5", "150")::contains);
        Run.await("the commit of the ranges", () -> {
            first.spout.nextTuple();
            return topic.committed().metadata().contains("151-200@");
        });
        Run second = topic.submit();
        expect(List.of("5"), second.readThrough("5"));
        Run.await("a commit among the ranges", () -> {
            second.spout.deactivate(); // It commits, and reads nothing.
            return topic.committed().offset() > 5;
        });
        expect(true, topic.committed().offset() < 150);
        topic.write(List.of("200"));
        expect(List.of("150", "200"), topic.submit().finish("200"));
        expect(201L, topic.committed().offset());
    }

    static void aRetryRepeatsOnlyItsRecord() throws Exception {
        Topic topic = withAGap();
        Run second = topic.update();
        second.readThrough("30", "5"::equals);
        second.spout.fail(second.open.get("5"));
        expect(List.of("5"), second.readThrough("5", "5"::equals));
        second.spout.fail(second.open.get("5"));
        second.spout.close();
        topic.write(List.of("31"));
        expect(List.of("5", "31"), topic.update().finish("31"));
    }

    static void transactionsLoseNothing() throws Exception {
        Topic topic = new Topic(2);
        try (Producer<String, String> producer = topic.producer(Map.of("transactional.id", topic.name))) {
            producer.initTransactions();
            for (String value : List.of("2", "aborted", "3", "4")) {
                producer.beginTransaction();
                topic.send(producer, List.of(value));
                if (value.equals("aborted")) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
        KafkaSpoutConfig<String, String> config = topic.config("EARLIEST").setProp("isolation.level", "read_committed").build();
        expect(Topic.numbers(0, 5), new Run(new KafkaSpout<>(config), "words-1-100", Map.of()).finish("4", Set.of("1", "3")::contains));
        topic.write(List.of("5"));
        expect(List.of("1", "3", "5"), new Run(new KafkaSpout<>(config), "words-2-200", Topic.UPDATE).finish("5"));
    }

    static void filteredRecordsLoseNothing() throws Exception {
        Topic topic = new Topic(30);
        KafkaSpoutConfig<String, String> config = topic.config("EARLIEST")
                .setRecordTranslator(record -> record.offset() % 2 == 0 ? null : new Values(record.value()), new Fields("value")).build();
        new Run(new KafkaSpout<>(config), "words-1-100", Map.of()).finish("29", Set.of("5", "21")::contains);
        topic.write(List.of("30", "31"));
        expect(List.of("5", "21", "31"), new Run(new KafkaSpout<>(config), "words-2-200", Topic.UPDATE).finish("31"));
    }

    static void compactionLosesNothing() throws Exception {
        Topic topic = new Topic(Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0"));
        topic.write(List.of("a-1", "b-1", "c-1", "d-1"));
        topic.submit().finish("d-1", Set.of("a-1", "c-1")::contains);
        topic.write(List.of("a-2"));
        List<String> want = new ArrayList<>(List.of("c-1", "a-2"));
        Run.await("the compaction", () -> {
            want.add("filler" + want.size()); // Only a further record ends a segment.
            topic.write(want.subList(want.size() - 1, want.size()));
            return !topic.firstValue().equals("a-1");
        });
        expect(want, topic.update().finish(want.get(want.size() - 1)));
        expect(want.size() + 3L, topic.committed().offset());
    }

    static void aTopicThatIsCreatedAgainLosesNothing() throws Exception {
        for (String strategy : STRATEGIES) {
            Topic topic = withAGap();
            topic.replaceWith(Topic.numbers(100, 140));
            Run update = topic.start(strategy, "words-2-200", Topic.UPDATE);
            expect(Topic.numbers(100, 140), update.finish("139"));
            expectNotice(update, "a topic with another id");
        }
    }

    static void aRestartOnATopicThatIsCreatedAgainLosesNothing() throws Exception {
        Topic topic = withAGap();
        topic.replaceWith(Topic.numbers(100, 140));
        expect(Topic.numbers(100, 140), topic.submit().finish("139"));
    }

    /** The new topic has more records than the old one before the spout polls again, so the broker finds no fault with the old position. */
    static void aTopicThatIsCreatedAgainUnderARunningSpoutLosesNothing() throws Exception {
        for (int records : List.of(10, 60)) {
            Topic topic = new Topic(30);
            KafkaSpoutConfig<String, String> config = topic.config("UNCOMMITTED_LATEST").setPartitionRefreshPeriodMs(100).build();
            topic.setOffset(0, "");
            Run run = new Run(new KafkaSpout<>(config), "words-1-100", Map.of());
            run.readThrough("29");
            Run.await("the commit", ((StoresPosition) run.spout)::storePosition);
            topic.replaceWith(Topic.numbers(100, 100 + records));
            Set<String> read = new TreeSet<>(run.readThrough("100"));
            read.addAll(run.finish(String.valueOf(99 + records)));
            expect(Topic.numbers(100, 100 + records), List.copyOf(read));
        }
    }

    static void aPartitionThatAppearsIsReadFromItsBeginning() throws Exception {
        Topic topic = new Topic(0);
        KafkaSpoutConfig<String, String> config = topic.config("LATEST").setProp("metadata.max.age.ms", 100).setPartitionRefreshPeriodMs(100).build();
        Run run = new Run(new KafkaSpout<>(config), "words-1-100", Map.of());
        topic.addPartition();
        expect(List.of("added"), run.finish("added"));
    }

    /** A spout that cannot halt, because it has no worker, reports the cause as an error. */
    static void expiredOffsetsHaltOnlyASpoutWhoseStateHasTheirRecords() throws Exception {
        for (boolean isNew : List.of(false, true)) {
            Topic topic = withAGap();
            topic.deleteOffset();
            Map<String, Object> entry = Map.of("strategies", List.of("EARLIEST"), "since", 100, "read", List.of(isNew ? "other" : topic.name));
            Run update = topic.start("EARLIEST", "words-2-200", Map.of("gust.kafka.position.continued", Map.of("lines", entry)));
            expect(!isNew, update.notices.toString().contains("has lost its offsets"));
        }
    }

    static void aFailedLookUpOfTheTopicsIdChangesNoPosition() throws Exception {
        Topic topic = withAGap();
        Run update = new Run(new WithoutIds(topic.config("EARLIEST").build()), "words-2-200", Topic.UPDATE);
        expect(List.of("5", "30"), update.finish("30", "5"::equals));
        expectNotice(update, "has not got the ids");
        topic.write(List.of("31"));
        expect(List.of("5", "31"), topic.update().finish("31"));
    }

    static void spoutsWithOneGroupAndTopicRunAsOnStorm() throws Exception {
        Topic topic = new Topic(30);
        KafkaSpoutConfig<String, String> config = topic.config("EARLIEST").setOffsetCommitPeriodMs(3_600_000).build();
        Map<String, IRichSpout> twin = Map.of("twin", new KafkaSpout<>(config));
        Run earlier = new Run(new KafkaSpout<>(config), "words-1-100", Map.of(), twin);
        earlier.readThrough("29");
        ((StoresPosition) earlier.spout).awaitPosition();
        topic.write(List.of("30"));
        // Storm's first commit is due half a second after the start. The later spout must not find any other.
        OffsetAndMetadata found = topic.committed();
        expect(false, found != null && found.metadata().contains("gust"));
        Run later = new Run(new KafkaSpout<>(config), "words-1-100", Map.of(), twin);
        expect(Topic.numbers(found == null ? 0 : (int) found.offset(), 31), later.finish("30"));
        expectNotice(later, "the same group.id as the spout \"twin\"");
    }

    static void spoutsWithOneGroupAndDifferentTopicsContinue() throws Exception {
        Topic topic = withAGap();
        IRichSpout other = new KafkaSpout<>(KafkaSpoutConfig.builder(Topic.BROKERS, "other").setProp("group.id", topic.name).build());
        Run update = new Run(new KafkaSpout<>(topic.config("EARLIEST").build()), "words-2-200", Topic.UPDATE, Map.of("other", other));
        expect(List.of("5", "30"), update.finish("30"));
    }

    static void aPartitionWithoutAnOffsetGetsANotice() throws Exception {
        Topic topic = withAGap();
        topic.addPartition();
        expectNotice(topic.start("LATEST", "words-2-200", Topic.UPDATE), "had no offset for " + topic.name + "-1. ");
    }

    static void aGroupWithoutOffsetsGetsANotice() throws Exception {
        expectNotice(new Topic(1).update(), "Give the spout a fixed group.id");
    }

    static void aSubclassThatOverridesAckSkipsNothing() throws Exception {
        Run second = new Run(new Acking(withAGap().config("EARLIEST").build()), "words-2-200", Topic.UPDATE);
        expect(Topic.numbers(5, 31), second.finish("30"));
        expectNotice(second, "overrides nextTuple or ack");
    }

    static void withoutAckersTheSpoutRunsAsOnStorm() throws Exception {
        Map<String, Object> conf = new HashMap<>(Topic.UPDATE);
        conf.put("topology.acker.executors", 0);
        Run second = withAGap().start("EARLIEST", "words-2-200", conf);
        expect(Topic.numbers(0, 31), second.finish("30"));
        expectNotice(second, "no ackers");
    }

    static void anUnknownConnectorRunsAsOnStorm() throws Exception {
        Run second = withAGap().update();
        expect(Topic.numbers(0, 31), second.finish("30"));
        expectNotice(second, "Use storm-kafka-client 2.x");
    }

    /** Spoils a property that only an admin client reads, after the spout has created its own clients. */
    private static final class WithoutIds extends KafkaSpout<String, String> {
        private final KafkaSpoutConfig<String, String> config;

        WithoutIds(KafkaSpoutConfig<String, String> config) {
            super(config);
            this.config = config;
        }

        @Override
        @SuppressWarnings({"rawtypes", "unchecked"}) // Connectors before 2.0 have a raw map.
        public void open(Map conf, TopologyContext context, SpoutOutputCollector collector) {
            super.open(conf, context, collector);
            config.getKafkaProps().put("retries", "no number");
        }
    }

    private static final class Acking extends KafkaSpout<String, String> {
        Acking(KafkaSpoutConfig<String, String> config) {
            super(config);
        }

        @Override
        public void ack(Object messageId) {
            super.ack(messageId);
        }
    }
}
