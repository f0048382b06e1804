// SPDX-License-Identifier: Apache-2.0

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.types.LongValue;

/**
 * Runs the job of examples/ysb at the pace of the clock, in windows of 100 ms, and prints the median and the 99th percentile of its results'
 * delay. The source emits a watermark as soon as a window has ended, so no watermark interval applies. The arguments are the measured
 * milliseconds, the milliseconds before them, each source's events in a millisecond, the buffer timeout, and the number of task managers.
 */
public final class FlinkDelay {
    private static final long WINDOW_MILLIS = 100;
    /** The value of System.nanoTime at the event time 0, or 0 before the first event. */
    private static final AtomicLong ORIGIN = new AtomicLong();
    private static final List<Long> DELAYS = Collections.synchronizedList(new ArrayList<>());

    private FlinkDelay() {}

    public static void main(String[] args) throws Exception {
        Jobs.serve(args, FlinkDelay::measure);
    }

    private static void measure(String[] args) throws Exception {
        long from = Long.parseLong(args[1]);
        long to = from + Long.parseLong(args[0]);
        long pace = Long.parseLong(args[2]);
        long events = (to + WINDOW_MILLIS) * pace * Jobs.PARALLELISM;
        ORIGIN.set(0);
        DELAYS.clear();
        StreamExecutionEnvironment env = Jobs.environment(Integer.parseInt(args[4]));
        env.setBufferTimeout(Long.parseLong(args[3]));
        Generated<Ads.Event> source = new Generated<>(split -> paced(split, pace), events);
        FlinkYsb.keysOf(env.fromSource(source, WatermarkStrategy.noWatermarks(), "events", Types.POJO(Ads.Event.class)), Ads.MAX_CAMPAIGNS)
            .keyBy(LongValue::getValue, Types.LONG)
            .window(TumblingEventTimeWindows.of(Duration.ofMillis(WINDOW_MILLIS)))
            .aggregate(new Jobs.Count<>())
            .sinkTo(new Tally<>((count, context) -> {
                long lastEvent = context.timestamp();
                if (lastEvent >= from && lastEvent < to) {
                    DELAYS.add(System.nanoTime() - due(lastEvent));
                }
                return count;
            }));
        env.execute("delay");
        Collections.sort(DELAYS);
        System.out.println("delays " + DELAYS.get(DELAYS.size() / 2) + " " + DELAYS.get(DELAYS.size() * 99 / 100));
        Stopwatch.print(events);
    }

    /** Returns an emitter whose events of a millisecond are due when it begins. */
    private static Generated.Emitter<Ads.Event> paced(int split, long pace) {
        Ads ads = new Ads(split, Ads.MAX_CAMPAIGNS, pace);
        return (index, out) -> {
            Ads.Event e = ads.event(index);
            if (index % pace == 0) {
                ORIGIN.compareAndSet(0, System.nanoTime());
                while (System.nanoTime() < due(e.time)) {
                    LockSupport.parkNanos(due(e.time) - System.nanoTime());
                }
            }
            out.collect(e, e.time);
            return e.time;
        };
    }

    private static long due(long eventTime) {
        return ORIGIN.get() + TimeUnit.MILLISECONDS.toNanos(eventTime);
    }
}
