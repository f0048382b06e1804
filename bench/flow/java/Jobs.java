// SPDX-License-Identifier: Apache-2.0

import java.nio.file.Path;
import java.util.Map;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** Has what all Flink jobs share. The system properties "dir" and "warmup.ms" configure them. */
final class Jobs {
    static final int PARALLELISM = 2;
    /** The longest time for which a job is run once before it is measured, so that the JIT compiler has finished. */
    static final long WARM_UP_MILLIS = Long.getLong("warmup.ms");

    private Jobs() {}

    /** Returns a local environment with object reuse, heap state and a checkpoint every second. It refuses types that need Kryo. */
    static StreamExecutionEnvironment environment() {
        Stopwatch.reset();
        Tally.reset();
        return StreamExecutionEnvironment.createLocalEnvironment(PARALLELISM, Configuration.fromMap(Map.of(
            "pipeline.object-reuse", "true",
            "pipeline.generic-types", "false",
            "state.backend.type", "hashmap",
            "execution.checkpointing.interval", "1 s",
            "execution.checkpointing.dir", Path.of(System.getProperty("dir"), "checkpoints").toUri().toString(),
            "restart-strategy.type", "none",
            "rest.bind-address", "127.0.0.1",
            "jobmanager.bind-host", "127.0.0.1",
            "taskmanager.bind-host", "127.0.0.1")));
    }

    /** Adds up records in an accumulator that it changes in place. */
    abstract static class Sum<T> implements AggregateFunction<T, long[], Long> {
        private static final long serialVersionUID = 1;

        abstract long amount(T record);

        @Override
        public long[] createAccumulator() {
            return new long[1];
        }

        @Override
        public long[] add(T record, long[] sum) {
            sum[0] += amount(record);
            return sum;
        }

        @Override
        public Long getResult(long[] sum) {
            return sum[0];
        }

        @Override
        public long[] merge(long[] a, long[] b) {
            a[0] += b[0];
            return a;
        }
    }

    /** Counts records. */
    static final class Count<T> extends Sum<T> {
        private static final long serialVersionUID = 1;

        @Override
        long amount(T record) {
            return 1;
        }
    }
}
