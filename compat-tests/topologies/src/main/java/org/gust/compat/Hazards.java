// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BoltDeclarer;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseRichBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;
import org.apache.storm.utils.Utils;
import org.gust.compat.part.Ledger;

/**
 * Topologies in which recovery from a lost worker can do harm. Their ledgers have the form of {@link Pipeline}'s.
 *
 * <p>{@code compat.shape} is one of these:
 * <ul>
 *   <li>{@code pushed}: the spout emits untracked tuples of {@code compat.pad} bytes on its own thread.
 *   <li>{@code poison}: one record ends each worker that gets it, unless that has the spout. The spout gives a record up after two replays.
 *   <li>{@code cycle}: each tuple passes a cycle of two bolts three times.
 *   <li>{@code join}: a bolt holds one half of each record until the other has come, which takes half a second longer.
 * </ul>
 */
public final class Hazards {
    private static final Fields FIELDS = new Fields("id", "hops", "pad");
    private static final int ROUNDS = 3;
    private static final int RETRIES = 2;
    /** From this id on, the first record that reaches a worker without the spout is bad. */
    private static final long FIRST_BAD = 2000;

    /** It is set in the worker of the spout. */
    private static volatile boolean hasSpout;

    private enum Role { PASS, FRAGILE, SLOW, ROUND, JOIN, SINK }

    private Hazards() {
    }

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        String shape = job.given("compat.shape", "pushed");
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("source", new Source(job.given("compat.rate", 200L), job.given("compat.pad", 0L), shape));
        switch (shape) {
            case "pushed":
                add(builder, "pass", Role.PASS, "source");
                add(builder, "hold", Role.SINK).shuffleGrouping("pass");
                break;
            case "poison":
                add(builder, "pass", Role.FRAGILE, "source");
                add(builder, "slow", Role.SLOW).shuffleGrouping("pass");
                add(builder, "hold", Role.SINK).shuffleGrouping("slow");
                break;
            case "cycle":
                add(builder, "hold", Role.ROUND, "source", "pass");
                add(builder, "pass", Role.PASS).fieldsGrouping("hold", new Fields("hops", "id"));
                break;
            default:
                add(builder, "slow", Role.SLOW, "source").setNumTasks(4); // So the two halves of a record often take different workers.
                add(builder, "hold", Role.JOIN, "source", "slow");
        }
        job.submit(builder.createTopology());
    }

    private static BoltDeclarer add(TopologyBuilder builder, String id, Role role, String... inputs) {
        BoltDeclarer bolt = builder.setBolt(id, new Step(role), 3);
        for (String input : inputs) {
            bolt.fieldsGrouping(input, new Fields("id"));
        }
        return bolt;
    }

    /** Notes {@code emitted}, {@code acked}, {@code failed} and {@code abandoned}. After a pause, it makes up for all that it has missed. */
    private static final class Source extends BaseRichSpout {
        private final long gapNanos;
        private final long pad;
        private final String shape;
        private transient SpoutOutputCollector collector;
        private transient Ledger ledger;
        private transient Queue<Object> failed;
        private transient Map<Object, Integer> failures;
        private transient long next;
        private transient long due;

        Source(long rate, long pad, String shape) {
            gapNanos = TimeUnit.SECONDS.toNanos(1) / rate;
            this.pad = pad;
            this.shape = shape;
        }

        @Override
        public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector output) {
            hasSpout = true;
            collector = output;
            ledger = Ledger.open(conf, context);
            failed = new ArrayDeque<>();
            failures = new HashMap<>();
            due = System.nanoTime();
            if ("pushed".equals(shape)) {
                Thread pusher = new Thread(this::push);
                pusher.setDaemon(true);
                pusher.start();
            }
        }

        private void push() {
            while (!Thread.currentThread().isInterrupted()) {
                Utils.sleep(TimeUnit.NANOSECONDS.toMillis(gapNanos));
                emit(next++, false);
            }
        }

        @Override
        public void nextTuple() {
            if (!failed.isEmpty()) {
                emit(failed.remove(), true);
            } else if (!"pushed".equals(shape) && System.nanoTime() >= due) {
                due = "cycle".equals(shape) ? due + gapNanos : Math.max(due + gapNanos, System.nanoTime() - gapNanos);
                emit(next++, true);
            }
        }

        private void emit(Object id, boolean tracked) {
            ledger.line("emitted", id, System.currentTimeMillis());
            collector.emit(new Values(id, 0, new byte[(int) pad]), tracked ? id : null);
        }

        @Override
        public void ack(Object id) {
            ledger.line("acked", id, System.currentTimeMillis());
        }

        @Override
        public void fail(Object id) {
            boolean givesUp = "poison".equals(shape) && failures.merge(id, 1, Integer::sum) > RETRIES;
            ledger.line(givesUp ? "abandoned" : "failed", id, System.currentTimeMillis());
            if (!givesUp) {
                failed.add(id);
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(FIELDS);
        }
    }

    /** Notes {@code finished} at the end of a tuple's way, and {@code bad} before it ends its worker. */
    private static final class Step extends BaseRichBolt {
        private static final long SLOW_MILLIS = 500;

        private final Role role;
        private transient OutputCollector collector;
        private transient Ledger ledger;
        private transient Map<Long, Tuple> halves;
        private transient ScheduledExecutorService later;
        private transient Path badRecord;

        Step(Role role) {
            this.role = role;
        }

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector output) {
            collector = output;
            ledger = Ledger.open(conf, context);
            halves = new HashMap<>();
            later = Executors.newSingleThreadScheduledExecutor();
            badRecord = Paths.get(conf.get("compat.out") + ".bad");
        }

        @Override
        public void execute(Tuple tuple) {
            long id = tuple.getLong(0);
            if (role == Role.FRAGILE && isBad(id)) {
                ledger.line("bad", id, System.currentTimeMillis());
                Runtime.getRuntime().halt(1);
            }
            boolean leavesCycle = role == Role.ROUND && tuple.getInteger(1) >= 2 * ROUNDS;
            if (role == Role.SLOW) {
                later.schedule(() -> pass(tuple), SLOW_MILLIS, TimeUnit.MILLISECONDS);
            } else if (role == Role.JOIN && !halves.containsKey(id)) {
                halves.put(id, tuple);
            } else if (role == Role.JOIN) {
                collector.ack(halves.remove(id));
                finish(tuple);
            } else if (role == Role.SINK || leavesCycle) {
                finish(tuple);
            } else {
                pass(tuple);
            }
        }

        /** The file tells the successors which record it is. */
        private boolean isBad(long id) {
            if (id < FIRST_BAD || hasSpout) {
                return false;
            }
            try {
                if (!Files.exists(badRecord)) {
                    Files.write(badRecord, Long.toString(id).getBytes(StandardCharsets.UTF_8), StandardOpenOption.CREATE_NEW);
                }
                return Files.readAllLines(badRecord).contains(Long.toString(id));
            } catch (IOException e) {
                return false; // Another worker has just chosen one.
            }
        }

        private void pass(Tuple tuple) {
            collector.emit(tuple, new Values(tuple.getValue(0), tuple.getInteger(1) + 1, tuple.getValue(2)));
            collector.ack(tuple);
        }

        private void finish(Tuple tuple) {
            ledger.line("finished", tuple.getLong(0), System.currentTimeMillis());
            collector.ack(tuple);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(FIELDS);
        }
    }
}
