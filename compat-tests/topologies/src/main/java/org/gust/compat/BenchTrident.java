// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.apache.storm.Config;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.trident.TridentTopology;
import org.apache.storm.trident.operation.CombinerAggregator;
import org.apache.storm.trident.operation.TridentCollector;
import org.apache.storm.trident.spout.IBatchSpout;
import org.apache.storm.trident.state.StateFactory;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.trident.tuple.TridentTuple;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Values;
import org.gust.compat.part.Ledger;
import org.gust.compat.part.SplitFunction;

/** Counts random words with Trident as fast as it can, in a MemoryMapState or, with {@code bench.redis.port}, in Storm's opaque Redis state. */
public final class BenchTrident {
    private static final int SENTENCES = 1000;
    private static final int WORDS_PER_SENTENCE = 10;

    private BenchTrident() {
    }

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        job.conf.setMaxSpoutPending(4);
        job.conf.put(Config.TOPOLOGY_TRIDENT_BATCH_EMIT_INTERVAL_MILLIS, 1);
        StateFactory memory = new MemoryMapState.Factory();
        StateFactory chosen = (conf, metrics, partition, partitions) -> {
            Number port = (Number) conf.get("bench.redis.port");
            return (port == null ? memory : redis(port.intValue())).makeState(conf, metrics, partition, partitions);
        };
        TridentTopology topology = new TridentTopology();
        topology.newStream(args[0], new Sentences())
            .each(new Fields("sentence"), new SplitFunction(), new Fields("word"))
            .groupBy(new Fields("word"))
            .persistentAggregate(chosen, new Count(), new Fields("count"));
        job.submit(topology.build());
    }

    /** Only the worker has storm-redis on its class path. */
    private static StateFactory redis(int port) {
        try {
            Class<?> type = Class.forName("org.apache.storm.redis.common.config.JedisPoolConfig$Builder");
            Object builder = type.getConstructor().newInstance();
            type.getMethod("setHost", String.class).invoke(builder, "127.0.0.1");
            type.getMethod("setPort", int.class).invoke(builder, port);
            Object pool = type.getMethod("build").invoke(builder);
            return (StateFactory) Class.forName("org.apache.storm.redis.trident.state.RedisMapState").getMethod("opaque", pool.getClass()).invoke(null, pool);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("storm-redis is not in topology.classpath", e);
        }
    }

    /** Storm's own Count fails on its Redis state, whose JSON parser returns a small Long as an Integer. */
    private static final class Count implements CombinerAggregator<Number> {
        @Override
        public Number init(TridentTuple tuple) {
            return 1L;
        }

        @Override
        public Number combine(Number a, Number b) {
            return a.longValue() + b.longValue();
        }

        @Override
        public Number zero() {
            return 0L;
        }
    }

    /** Draws from {@code bench.words} words, and writes the number of committed ones to the ledger {@code count}. */
    private static final class Sentences implements IBatchSpout {
        private transient Ledger ledger;
        private int words;

        @Override
        public void open(Map<String, Object> conf, TopologyContext context) {
            ledger = Ledger.open(conf, "count", context.getThisTaskId());
            ledger.line("open", TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis()));
            words = ((Number) conf.get("bench.words")).intValue();
        }

        @Override
        public void emitBatch(long batch, TridentCollector collector) {
            SplittableRandom random = new SplittableRandom(batch);
            for (int i = 0; i < SENTENCES; i++) {
                StringBuilder sentence = new StringBuilder();
                for (int word = 0; word < WORDS_PER_SENTENCE; word++) {
                    sentence.append(word == 0 ? "" : " ").append(10_000_000 + random.nextInt(words));
                }
                collector.emit(new Values(sentence.toString()));
            }
        }

        @Override
        public void ack(long batch) {
            ledger.line("acked", TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis()), batch * SENTENCES * WORDS_PER_SENTENCE);
        }

        @Override
        public void close() {
        }

        @Override
        public Map<String, Object> getComponentConfiguration() {
            return null;
        }

        @Override
        public Fields getOutputFields() {
            return new Fields("sentence");
        }
    }
}
