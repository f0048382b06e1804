// SPDX-License-Identifier: Apache-2.0

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.TaskManagerOptions;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** Has what all Flink jobs share. The system property "dir" names the directory for their files. */
final class Jobs {
    static final int PARALLELISM = 2;

    /** Runs a job, and ends its output with the line of the stopwatch. */
    interface Job {
        void run(String[] args) throws Exception;
    }

    private Jobs() {}

    /** Runs a job once with the given arguments. Without any, it runs it for each line of the input, so that the first runs warm up the JVM. */
    static void serve(String[] args, Job job) throws Exception {
        if (args.length > 0) {
            job.run(args);
            return;
        }
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                System.gc(); // no run pays for the garbage of another
                job.run(line.split(" "));
            }
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1); // the threads of a job may still be running
        }
    }

    /** Returns a local environment with object reuse, heap state and a checkpoint every second. It refuses types that need Kryo. */
    static StreamExecutionEnvironment environment() {
        return environment(1);
    }

    /** Returns such an environment whose slots are divided among task managers. Two task managers exchange their records through TCP. */
    static StreamExecutionEnvironment environment(int taskManagers) {
        Stopwatch.reset();
        Tally.reset();
        Configuration settings = Configuration.fromMap(Map.of(
            "pipeline.object-reuse", "true",
            "pipeline.generic-types", "false",
            "state.backend.type", "hashmap",
            "execution.checkpointing.interval", "1 s",
            "execution.checkpointing.dir", Path.of(System.getProperty("dir"), "checkpoints").toUri().toString(),
            "restart-strategy.type", "none",
            "rest.bind-address", "127.0.0.1",
            "jobmanager.bind-host", "127.0.0.1",
            "taskmanager.bind-host", "127.0.0.1"));
        settings.set(TaskManagerOptions.MINI_CLUSTER_NUM_TASK_MANAGERS, taskManagers);
        settings.set(TaskManagerOptions.NUM_TASK_SLOTS, PARALLELISM / taskManagers);
        return StreamExecutionEnvironment.createLocalEnvironment(PARALLELISM, settings);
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
