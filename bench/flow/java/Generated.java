// SPDX-License-Identifier: Apache-2.0

import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.connector.source.ReaderOutput;
import org.apache.flink.api.connector.source.Source;
import org.apache.flink.api.connector.source.SourceReader;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.api.connector.source.SourceSplit;
import org.apache.flink.api.connector.source.SplitEnumerator;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.core.io.InputStatus;
import org.apache.flink.core.io.SimpleVersionedSerializer;

/**
 * A source that computes its events, with one split in each subtask. It emits many events in each poll, and a watermark as soon as event
 * time has passed a multiple of 100 ms, both of which are cheaper than what Flink's DataGeneratorSource and watermark strategies do.
 */
final class Generated<T> implements Source<T, Generated.Position, Generated.Position> {
    private static final long serialVersionUID = 1;
    private static final int BATCH = 256;
    private static final long WATERMARK_MILLIS = 100;

    /** Emits the event with an index, and returns its time. */
    interface Emitter<T> {
        long emit(long index, ReaderOutput<T> out);
    }

    /** Creates the emitter of a split. */
    interface Factory<T> extends Serializable {
        Emitter<T> create(int split);
    }

    /** The index of a split's next event. */
    record Position(long next) implements SourceSplit {
        @Override
        public String splitId() {
            return "position";
        }
    }

    private final Factory<T> factory;
    private final long count;

    /** The source ends after count events. */
    Generated(Factory<T> factory, long count) {
        this.factory = factory;
        this.count = count;
    }

    @Override
    public Boundedness getBoundedness() {
        return Boundedness.CONTINUOUS_UNBOUNDED;
    }

    @Override
    public SourceReader<T, Position> createReader(SourceReaderContext context) {
        return new Reader(context.getIndexOfSubtask());
    }

    @Override
    public SplitEnumerator<Position, Position> createEnumerator(SplitEnumeratorContext<Position> context) {
        return new NoEnumerator();
    }

    @Override
    public SplitEnumerator<Position, Position> restoreEnumerator(SplitEnumeratorContext<Position> context, Position state) {
        return new NoEnumerator();
    }

    @Override
    public SimpleVersionedSerializer<Position> getSplitSerializer() {
        return new Serializer();
    }

    @Override
    public SimpleVersionedSerializer<Position> getEnumeratorCheckpointSerializer() {
        return new Serializer();
    }

    private final class Reader implements SourceReader<T, Position> {
        private final Emitter<T> emitter;
        private final long end;
        private long next;
        private long finished;
        private boolean began;

        Reader(int split) {
            emitter = factory.create(split);
            end = (count + Jobs.PARALLELISM - 1 - split) / Jobs.PARALLELISM;
        }

        @Override
        public InputStatus pollNext(ReaderOutput<T> out) {
            if (!began) {
                began = true;
                Stopwatch.start();
            }
            if (next == end) {
                return InputStatus.END_OF_INPUT;
            }
            long to = Math.min(next + BATCH, end);
            long time = 0;
            for (long i = next; i < to; i++) {
                time = emitter.emit(i, out);
            }
            next = to;
            if (time >= finished + WATERMARK_MILLIS) {
                finished = time - time % WATERMARK_MILLIS;
                out.emitWatermark(new Watermark(finished - 1));
            }
            return InputStatus.MORE_AVAILABLE;
        }

        @Override
        public CompletableFuture<Void> isAvailable() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public List<Position> snapshotState(long checkpoint) {
            return List.of(new Position(next));
        }

        @Override
        public void addSplits(List<Position> restored) {
            next = restored.get(0).next();
        }

        @Override
        public void start() {}

        @Override
        public void notifyNoMoreSplits() {}

        @Override
        public void close() {}
    }

    /** Each reader knows its split, so there is nothing to assign. */
    private static final class NoEnumerator implements SplitEnumerator<Position, Position> {
        @Override
        public Position snapshotState(long checkpoint) {
            return new Position(0);
        }

        @Override
        public void start() {}

        @Override
        public void handleSplitRequest(int subtask, String host) {}

        @Override
        public void addSplitsBack(List<Position> splits, int subtask) {}

        @Override
        public void addReader(int subtask) {}

        @Override
        public void close() {}
    }

    private static final class Serializer implements SimpleVersionedSerializer<Position> {
        @Override
        public int getVersion() {
            return 1;
        }

        @Override
        public byte[] serialize(Position position) {
            return ByteBuffer.allocate(Long.BYTES).putLong(position.next()).array();
        }

        @Override
        public Position deserialize(int version, byte[] data) {
            return new Position(ByteBuffer.wrap(data).getLong());
        }
    }
}
