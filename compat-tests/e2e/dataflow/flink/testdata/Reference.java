// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.common.eventtime.WatermarkGenerator;
import org.apache.flink.api.common.eventtime.WatermarkOutput;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.windowing.assigners.SlidingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.types.Row;
import org.apache.flink.types.RowKind;
import org.apache.flink.util.Collector;

/** Prints Flink's results for the inputs in a directory. Each line of an input has a key, a time, a number and the frontier after it. */
public final class Reference {
    private static final TypeInformation<Row> ROW =
        Types.ROW_NAMED(new String[] {"k", "ms", "n", "frontier"}, Types.LONG, Types.LONG, Types.LONG, Types.LONG);

    private Reference() {
    }

    /** Takes the directory and the name of a time zone. */
    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.createLocalEnvironment(1);
        StreamTableEnvironment tables = StreamTableEnvironment.create(env);
        tables.getConfig().setLocalTimeZone(ZoneId.of(args[1]));
        for (String name : List.of("a", "b", "year")) {
            tables.createTemporaryView("t_" + name, tables.fromDataStream(read(env, args[0], name), timed().build()));
        }
        DataStream<Row> changes = read(env, args[0], "b").map(row -> {
            Row change = Row.copy(row);
            change.setKind((long) row.getField(2) % 5 == 0 ? RowKind.DELETE : RowKind.UPDATE_AFTER);
            return change;
        }, ROW);
        // For upserts, Flink would replace each deletion by the previous row in the order of arrival, with the time of that row.
        tables.createTemporaryView("versions", tables.fromChangelogStream(changes,
            timed().column("k", "BIGINT NOT NULL").column("n", "BIGINT").primaryKey("k").build(), ChangelogMode.all()));

        List<String[]> queries = new ArrayList<>();
        for (String kind : List.of("left", "full")) {
            queries.add(new String[] {kind + "-interval", "SELECT l.n, r.n FROM t_a l " + kind + " JOIN t_b r ON l.k = r.k "
                + "AND r.ts BETWEEN l.ts - INTERVAL '2' SECOND AND l.ts + INTERVAL '3' SECOND"});
            queries.add(new String[] {kind + "-window", "SELECT l.n, r.n FROM " + tumble("t_a", "'10' SECOND") + " l " + kind + " JOIN "
                + tumble("t_b", "'10' SECOND") + " r ON l.k = r.k AND l.window_start = r.window_start AND l.window_end = r.window_end"});
        }
        queries.add(new String[] {"table", "SELECT l.n, r.n FROM t_a l LEFT JOIN versions FOR SYSTEM_TIME AS OF l.ts r ON l.k = r.k"});
        queries.add(new String[] {"days", "SELECT k, DATE_FORMAT(window_start, 'yyyy-MM-dd'), SUM(n) FROM " + tumble("t_year", "'1' DAY")
            + " GROUP BY k, window_start, window_end"});

        DataStream<String> all = read(env, args[0], "late").keyBy(row -> (Long) row.getField(0), Types.LONG)
            .window(SlidingEventTimeWindows.of(Duration.ofSeconds(10), Duration.ofSeconds(4))).allowedLateness(Duration.ofSeconds(5))
            .apply(Reference::sum, Types.STRING);
        for (String[] query : queries) {
            String name = query[0];
            all = all.union(tables.toDataStream(tables.sqlQuery(query[1])).map(row -> text(name, row), Types.STRING));
        }
        all.executeAndCollect(1_000_000).forEach(System.out::println);
    }

    private static void sum(Long key, TimeWindow window, Iterable<Row> rows, Collector<String> out) {
        long sum = 0;
        for (Row row : rows) {
            sum += (long) row.getField(2);
        }
        out.collect("lateness " + key + " " + window.getStart() + " " + sum);
    }

    private static String text(String name, Row row) {
        return IntStream.range(0, row.getArity()).mapToObj(i -> " " + row.getField(i)).reduce(name, String::concat);
    }

    private static String tumble(String table, String size) {
        return "(SELECT * FROM TABLE(TUMBLE(TABLE " + table + ", DESCRIPTOR(ts), INTERVAL " + size + ")))";
    }

    private static Schema.Builder timed() {
        return Schema.newBuilder().columnByMetadata("ts", DataTypes.TIMESTAMP_LTZ(3), "rowtime").watermark("ts", "SOURCE_WATERMARK()");
    }

    private static DataStream<Row> read(StreamExecutionEnvironment env, String dir, String name) throws IOException {
        List<Row> rows = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of(dir, name))) {
            rows.add(Row.of(List.of(line.split(" ")).stream().map(Long::valueOf).toArray()));
        }
        return env.fromData(rows, ROW).assignTimestampsAndWatermarks(
            WatermarkStrategy.<Row>forGenerator(context -> new Frontiers()).withTimestampAssigner((row, previous) -> (long) row.getField(1)));
    }

    /** Emits a watermark after each record, so that the results do not depend on timing. */
    private static final class Frontiers implements WatermarkGenerator<Row> {
        @Override
        public void onEvent(Row row, long time, WatermarkOutput out) {
            out.emitWatermark(new Watermark((long) row.getField(3) - 1));
        }

        @Override
        public void onPeriodicEmit(WatermarkOutput out) {
        }
    }
}
