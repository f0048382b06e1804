// SPDX-License-Identifier: Apache-2.0

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.AbstractDeserializationSchema;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.windowing.WindowFunction;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.types.LongValue;
import org.apache.flink.util.Collector;

/**
 * The job of bench/flow/kafka.go for Flink. The arguments are the brokers, the input topic, the number of its events, the output topic of
 * the warm-up, and the output topic.
 */
public final class FlinkKafka {
    /** The fields of an event that the job needs. */
    @JsonIgnoreProperties(ignoreUnknown = true)
    public static final class Event {
        @JsonProperty("ad_id")
        public String ad;
        @JsonProperty("event_type")
        public String type;
        @JsonProperty("event_time")
        public long time;
    }

    private FlinkKafka() {}

    public static void main(String[] args) throws Exception {
        for (long began = System.currentTimeMillis(); System.currentTimeMillis() - began < Jobs.WARM_UP_MILLIS;) {
            run(args[0], args[1], args[3]);
        }
        run(args[0], args[1], args[4]);
        Stopwatch.print(Long.parseLong(args[2]));
    }

    private static void run(String brokers, String from, String to) throws Exception {
        StreamExecutionEnvironment env = Jobs.environment();
        KafkaSource<Event> source = KafkaSource.<Event>builder().setBootstrapServers(brokers).setTopics(from)
            .setStartingOffsets(OffsetsInitializer.earliest()).setBounded(OffsetsInitializer.latest())
            .setProperty("max.poll.records", "5000").setValueOnlyDeserializer(new Json()).build();
        KafkaSink<String> sink = KafkaSink.<String>builder().setBootstrapServers(brokers)
            .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder().setTopic(to).setValueSerializationSchema(new SimpleStringSchema()).build())
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix(to).setProperty("transaction.timeout.ms", "900000").build();
        HashMap<String, Long> campaigns = Ads.campaigns(Ads.MAX_CAMPAIGNS);
        LongValue key = new LongValue();
        env.fromSource(source, WatermarkStrategy.<Event>forMonotonousTimestamps().withTimestampAssigner((e, stamp) -> e.time), "events")
            .filter(e -> e.type.equals("view"))
            .map(e -> {
                key.setValue(campaigns.get(e.ad));
                return key;
            }, Types.VALUE(LongValue.class))
            .keyBy(LongValue::getValue, Types.LONG).window(TumblingEventTimeWindows.of(Duration.ofSeconds(10)))
            .aggregate(new Jobs.Count<>(), new Result()).sinkTo(sink);
        env.execute("ysb");
    }

    static final class Json extends AbstractDeserializationSchema<Event> {
        private static final long serialVersionUID = 1;
        private static final ObjectReader READER = new ObjectMapper().readerFor(Event.class);
        private boolean started;

        @Override
        public Event deserialize(byte[] data) throws IOException {
            if (!started) {
                started = true;
                Stopwatch.start();
            }
            return READER.readValue(data);
        }
    }

    /** Writes a result as JSON. The stopwatch stops at the last one, before its transaction is committed. */
    static final class Result implements WindowFunction<Long, String, Long, TimeWindow> {
        private static final long serialVersionUID = 1;

        @Override
        public void apply(Long campaign, TimeWindow window, Iterable<Long> count, Collector<String> out) {
            out.collect("{\"key\":" + campaign + ",\"start\":\"" + Instant.ofEpochMilli(window.getStart()) + "\",\"end\":\""
                + Instant.ofEpochMilli(window.getEnd()) + "\",\"value\":" + count.iterator().next() + "}");
            Stopwatch.stop();
        }
    }
}
