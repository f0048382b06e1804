// SPDX-License-Identifier: Apache-2.0

import java.io.Serializable;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.WriterInitContext;

/** A sink that counts results and adds up a number for each. It stops the stopwatch at the end of its input. */
final class Tally<T> implements Sink<T> {
    static final AtomicLong RESULTS = new AtomicLong();
    static final AtomicLong SUM = new AtomicLong();
    private static final long serialVersionUID = 1;

    /** Returns the number to add for a result. */
    interface Amount<T> extends Serializable {
        long of(T result, SinkWriter.Context context);
    }

    private final Amount<T> amount;

    Tally(Amount<T> amount) {
        this.amount = amount;
    }

    static void reset() {
        RESULTS.set(0);
        SUM.set(0);
    }

    @Override
    public SinkWriter<T> createWriter(WriterInitContext init) {
        return new SinkWriter<>() {
            private long results;
            private long sum;

            @Override
            public void write(T result, Context context) {
                results++;
                sum += amount.of(result, context);
            }

            @Override
            public void flush(boolean endOfInput) {
                RESULTS.addAndGet(results);
                SUM.addAndGet(sum);
                results = 0;
                sum = 0;
                if (endOfInput) {
                    Stopwatch.stop();
                }
            }

            @Override
            public void close() {}
        };
    }
}
