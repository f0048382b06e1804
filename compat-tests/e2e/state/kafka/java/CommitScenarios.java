// SPDX-License-Identifier: Apache-2.0

import io.github.guststream.internal.drain.StoresPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.storm.kafka.spout.KafkaSpout;
import org.apache.storm.kafka.spout.KafkaSpoutConfig;

/** The scenarios about the size, the pace and the renewal of commits. The broker allows 1 KiB of metadata, as Azure's Event Hubs does. */
final class CommitScenarios {
    /** The number of commits that the broker has confirmed, by topic. */
    private static final Map<String, Integer> COMMITS = new ConcurrentHashMap<>();
    /** The key in {@link #COMMITS} for the calls of an interceptor with null. */
    private static final String WITHOUT_OFFSETS = "";

    private CommitScenarios() {}

    private static Predicate<String> oneIn(int records) {
        return value -> Integer.parseInt(value) % records == 0;
    }

    private static Run counted(Topic topic) throws Exception {
        return counted(topic, "classic");
    }

    private static Run counted(Topic topic, String protocol) throws Exception {
        KafkaSpoutConfig<String, String> config = topic.config("EARLIEST").setProp("client.id", topic.name)
                .setProp("group.protocol", protocol).setProp("interceptor.classes", Counter.class.getName()).build();
        return new Run(new KafkaSpout<>(config), "words-1-100", Map.of());
    }

    private static void commitUntil(String what, Callable<Boolean> holds, Run... runs) throws Exception {
        Run.await(what, () -> {
            for (Run run : runs) {
                ((StoresPosition) run.spout).commitIfDue();
            }
            return holds.call();
        });
    }

    private static void expectAtLeast(Duration least, long began) {
        Duration taken = Duration.ofNanos(System.nanoTime() - began);
        if (taken.compareTo(least) < 0) {
            throw new AssertionError("the commits took " + taken + ", want at least " + least);
        }
    }

    static void anUpdateRepeatsOnlyTheOneBadRecordInTwentyFive() throws Exception {
        Topic topic = new Topic(5000);
        topic.submit().finish("4999", oneIn(25));
        topic.write(List.of("5000"));
        Run update = topic.update();
        Scenarios.expect(Topic.numbers(0, 5001).stream().filter(oneIn(25)).toList(), update.finish("5000"));
        Scenarios.expect(List.of(), update.notices);
    }

    static void rangesBeyondTheBrokersLimitAreCounted() throws Exception {
        Topic topic = new Topic(3600);
        topic.submit().finish("3599", oneIn(3));
        topic.write(List.of("3600"));
        Run update = topic.update();
        List<String> again = update.finish("3600");
        Scenarios.expect(Topic.numbers(0, 3601).stream().filter(oneIn(3)).toList(), again.stream().filter(oneIn(3)).toList());
        long repeated = again.stream().filter(oneIn(3).negate()).count();
        Scenarios.expectNotice(update, "repeats up to " + repeated + " finished records of " + topic.name + "-0");
        long skippedRanges = (2400 - repeated) / 2;
        Scenarios.expect(400L, Math.min(skippedRanges, 400));
    }

    /** Storm's own metadata has the thread's name, which here leaves no room for ranges. */
    static void aBrokerThatRefusesTheRangesGetsTheOffset() throws Exception {
        Topic topic = new Topic(30);
        Thread.currentThread().setName("x".repeat(950));
        Run first = topic.submit();
        Thread.currentThread().setName("main");
        first.finish("29", "5"::equals);
        Scenarios.expect(5L, topic.committed().offset());
        Scenarios.expectNotice(first, "offset.metadata.max.bytes");
    }

    static void refusedCommitsSlowDownAndEndNoWorker() throws Exception {
        Topic topic = new Topic(1);
        Run run = topic.submit();
        run.readThrough("0", value -> true);
        try (AutoCloseable member = topic.joinGroup()) {
            long began = System.nanoTime();
            run.spout.ack(run.open.get("0"));
            commitUntil("the notice after five refusals", () -> !run.notices.isEmpty(), run);
            expectAtLeast(Duration.ofMillis(1500), began);
        }
        Scenarios.expectNotice(run, "has had its commits refused");
        commitUntil("the commit", () -> topic.committed().offset() == 1, run);
    }

    /** The broker delays each request of a client that exceeds its quota by a second. The spout stays slow for a while after that. */
    static void throttledCommitsSlowDown() throws Exception {
        Topic topic = new Topic(15);
        Run run = counted(topic);
        run.readThrough("14", value -> true);
        topic.setQuota(0.00001);
        commitEach(topic, run, Topic.numbers(0, 8));
        topic.setQuota(null);
        commitEach(topic, run, Topic.numbers(8, 10));
        long began = System.nanoTime();
        commitEach(topic, run, Topic.numbers(10, 15));
        expectAtLeast(Duration.ofMillis(1500), began); // At the shortest period, they take a second.
    }

    static void aSpoutBeforeABoltWithABufferCommitsOnlyWhenItIsAsked() throws Exception {
        Topic topic = new Topic(5);
        Topic prompt = new Topic(5);
        KafkaSpoutConfig<String, String> config = topic.config("EARLIEST").setOffsetCommitPeriodMs(3_600_000).build();
        Run run = new Run(new KafkaSpout<>(config), "words-1-100", Map.of("gust.kafka.position.prompt", Map.of("lines", "a buffer")));
        run.readThrough("4", value -> true);
        Run other = prompt.submit();
        other.readThrough("4", value -> true);
        for (String value : Topic.numbers(0, 5)) {
            run.spout.ack(run.open.get(value));
            other.spout.ack(other.open.get(value));
            commitUntil("a prompt commit", () -> prompt.committed().offset() > Long.parseLong(value), run, other);
        }
        Scenarios.expect(0L, topic.committed().offset());
        run.spout.close();
        Scenarios.expect(5L, topic.committed().offset());
    }

    /** The offsets of all these records would take a quarter of the heap. */
    static void aLongBacklogIsCommittedBeforeItFillsTheHeap() throws Exception {
        Topic topic = new Topic(400_000);
        KafkaSpoutConfig<String, String> config = topic.config("EARLIEST").setProp("max.poll.records", 5000).setOffsetCommitPeriodMs(3_600_000).build();
        Run run = new Run(new KafkaSpout<>(config), "words-1-100", Map.of("gust.kafka.position.prompt", Map.of()));
        run.readThrough("399999");
        Run.await("an early commit", () -> {
            run.spout.nextTuple();
            return topic.committed().offset() > 200_000;
        });
        run.spout.close();
    }

    static void interceptorsOfTheNewProtocolGetNoNull() throws Exception {
        Topic topic = new Topic(5);
        COMMITS.put(topic.name, 0);
        Run run = counted(topic, "consumer");
        run.readThrough("4", value -> true);
        commitEach(topic, run, Topic.numbers(0, 5));
        Scenarios.expect(0, COMMITS.getOrDefault(WITHOUT_OFFSETS, 0));
    }

    private static void commitEach(Topic topic, Run run, List<String> values) throws Exception {
        for (String value : values) {
            int before = COMMITS.get(topic.name);
            run.spout.ack(run.open.get(value));
            commitUntil("the commit of " + value, () -> COMMITS.get(topic.name) > before, run);
        }
    }

    static void idleOffsetsAreRenewedUnlessTheyWereReset() throws Exception {
        Topic reset = new Topic(3);
        Topic idle = new Topic(3);
        Topic expired = new Topic(3);
        Run[] runs = {idleRun(reset), idleRun(idle), idleRun(expired)}; // The first has its turn before the others.
        reset.setOffset(1, "");
        expired.deleteOffset();
        Map<String, Integer> before = Map.copyOf(COMMITS);
        for (Topic renewed : List.of(idle, expired)) {
            commitUntil("a renewal", () -> COMMITS.get(renewed.name) > before.get(renewed.name), runs);
            Scenarios.expect(3L, renewed.committed().offset());
        }
        runs[0].spout.close();
        Scenarios.expect(1L, reset.committed().offset());
    }

    private static Run idleRun(Topic topic) throws Exception {
        Run run = counted(topic);
        run.readThrough("2");
        Run.await("the commit", ((StoresPosition) run.spout)::storePosition);
        return run;
    }

    public static final class Counter implements ConsumerInterceptor<String, String> {
        @Override
        public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
            if (offsets == null) {
                COMMITS.merge(WITHOUT_OFFSETS, 1, Integer::sum);
                return;
            }
            offsets.keySet().forEach(partition -> COMMITS.merge(partition.topic(), 1, Integer::sum));
        }

        @Override
        public ConsumerRecords<String, String> onConsume(ConsumerRecords<String, String> records) {
            return records;
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }
}
