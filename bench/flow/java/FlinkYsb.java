// SPDX-License-Identifier: Apache-2.0

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.types.LongValue;

/**
 * The job of examples/ysb for Flink. The arguments are a mode, the events and the keys. The modes are "plain", "combiner" and "paced". The
 * last takes the events of one source in each millisecond as a further argument, has windows of 100 ms, and writes the arrival of each
 * result to the file "results", in the format of bench/flow/sink.go.
 */
public final class FlinkYsb {
    private static final Queue<long[]> ARRIVALS = new ConcurrentLinkedQueue<>();

    private FlinkYsb() {}

    public static void main(String[] args) throws Exception {
        Jobs.serve(args, FlinkYsb::measure);
    }

    private static void measure(String[] args) throws Exception {
        String mode = args[0];
        long events = Long.parseLong(args[1]);
        long pace = mode.equals("paced") ? Long.parseLong(args[3]) : 0;
        run(mode, events, Long.parseLong(args[2]), pace);
        if (pace > 0) {
            Files.write(Path.of(System.getProperty("dir"), "results"), ARRIVALS.stream().map(a -> a[0] + " " + a[1] + " 1 " + a[2]).toList());
        }
        System.out.println("counted " + Tally.SUM.get());
        Stopwatch.print(events);
    }

    private static void run(String mode, long events, long keys, long pace) throws Exception {
        StreamExecutionEnvironment env = Jobs.environment();
        Generated.ORIGIN.set(0);
        ARRIVALS.clear();
        Generated<Ads.Event> source = new Generated<>(split -> {
            Ads ads = new Ads(split, keys, pace > 0 ? pace : Ads.PER_MILLI);
            return (index, out) -> {
                Ads.Event e = ads.event(index);
                out.collect(e, e.time);
                return e.time;
            };
        }, events, false, pace);
        DataStream<LongValue> keyed = keysOf(env.fromSource(source, WatermarkStrategy.noWatermarks(), "events", Types.POJO(Ads.Event.class)), keys);

        Duration window = Duration.ofMillis(pace > 0 ? 100 : 10_000);
        DataStream<Long> counts;
        if (mode.equals("combiner")) {
            counts = keyed.transform("combine", Types.<Tuple2<Long, Long>>TUPLE(Types.LONG, Types.LONG), new Combiner(window.toMillis()))
                .keyBy(partial -> partial.f0, Types.LONG).window(TumblingEventTimeWindows.of(window)).aggregate(new SumOfPartials());
        } else {
            counts = keyed.keyBy(LongValue::getValue, Types.LONG).window(TumblingEventTimeWindows.of(window)).aggregate(new Jobs.Count<>());
        }
        if (pace > 0) {
            env.setBufferTimeout(1); // the default would hold a watermark back for up to 100 ms
            counts.sinkTo(new Tally<>((count, context) -> arrive(context.timestamp() + 1, count)));
        } else {
            counts.sinkTo(new Tally<>((count, context) -> count));
        }
        env.execute("ysb");
    }

    /** Reduces each event that counts to its key, so that nothing else is serialized. Each subtask has its own copy of the reused object. */
    private static DataStream<LongValue> keysOf(DataStream<Ads.Event> events, long keys) {
        LongValue key = new LongValue();
        TypeInformation<LongValue> type = Types.VALUE(LongValue.class);
        if (keys > Ads.MAX_CAMPAIGNS) {
            return events.map(e -> {
                key.setValue(e.user);
                return key;
            }, type);
        }
        HashMap<String, Long> campaigns = Ads.campaigns(keys);
        return events.filter(e -> e.type == Ads.VIEW).map(e -> {
            key.setValue(campaigns.get(e.ad));
            return key;
        }, type);
    }

    private static long arrive(long windowEnd, long count) {
        ARRIVALS.add(new long[] {ChronoUnit.MICROS.between(Instant.ofEpochMilli(Generated.ORIGIN.get()), Instant.now()), windowEnd, count});
        return count;
    }

    static final class SumOfPartials extends Jobs.Sum<Tuple2<Long, Long>> {
        private static final long serialVersionUID = 1;

        @Override
        long amount(Tuple2<Long, Long> partial) {
            return partial.f1;
        }
    }
}
