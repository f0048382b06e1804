// SPDX-License-Identifier: Apache-2.0

import java.util.HashMap;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.types.LongValue;

/** Counts keys before the exchange. It emits its counts when the window changes, when it is full, and before watermarks and barriers. */
final class Combiner extends AbstractStreamOperator<Tuple2<Long, Long>> implements OneInputStreamOperator<LongValue, Tuple2<Long, Long>> {
    private static final long serialVersionUID = 1;
    private static final int CAPACITY = 1 << 15;

    private final HashMap<Long, long[]> counts = new HashMap<>();
    private final long window;
    private long start;

    Combiner(long window) {
        this.window = window;
    }

    @Override
    public void processElement(StreamRecord<LongValue> record) {
        long time = record.getTimestamp();
        if (time < start || time >= start + window || counts.size() == CAPACITY) {
            flush();
            start = time - time % window;
        }
        counts.computeIfAbsent(record.getValue().getValue(), key -> new long[1])[0]++;
    }

    @Override
    public void processWatermark(Watermark mark) throws Exception {
        flush();
        super.processWatermark(mark);
    }

    @Override
    public void prepareSnapshotPreBarrier(long checkpoint) {
        flush();
    }

    private void flush() {
        Tuple2<Long, Long> partial = new Tuple2<>();
        StreamRecord<Tuple2<Long, Long>> record = new StreamRecord<>(partial, start);
        counts.forEach((key, count) -> {
            partial.setFields(key, count[0]);
            output.collect(record);
        });
        counts.clear();
    }
}
