// SPDX-License-Identifier: Apache-2.0

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.util.Utf8;
import org.apache.flink.api.common.eventtime.SerializableTimestampAssigner;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.AbstractDeserializationSchema;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.formats.avro.RegistryAvroDeserializationSchema;
import org.apache.flink.formats.avro.SchemaCoder;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.windowing.WindowFunction;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.types.LongValue;
import org.apache.flink.util.Collector;

/**
 * The job of bench/flow/kafka.go for Flink. The arguments are the brokers, the input topic, the output topic, the format, and the number of
 * events. The format is "json", or else the URL of a registry of Avro schemas.
 */
public final class FlinkKafka {
    /** The reader's schema, which makes Avro skip the fields that the job does not need. */
    private static final Schema NEEDED =
        SchemaBuilder.record("Event").fields().requiredString("ad_id").requiredString("event_type").requiredLong("event_time").endRecord();
    private static final Utf8 VIEW = new Utf8("view");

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
        Jobs.serve(args, a -> {
            run(a[0], a[1], a[2], a[3]);
            Stopwatch.print(Long.parseLong(a[4]));
        });
    }

    private static void run(String brokers, String from, String to, String format) throws Exception {
        StreamExecutionEnvironment env = Jobs.environment();
        KafkaSink<String> sink = KafkaSink.<String>builder().setBootstrapServers(brokers)
            .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder().setTopic(to).setValueSerializationSchema(new SimpleStringSchema()).build())
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix(to).setProperty("transaction.timeout.ms", "900000").build();
        HashMap<String, Long> campaigns = Ads.campaigns(Ads.MAX_CAMPAIGNS);
        LongValue key = new LongValue();
        DataStream<LongValue> keys;
        if (format.equals("json")) {
            keys = read(env, brokers, from, new Json(), (e, stamp) -> e.time).filter(e -> e.type.equals("view"))
                .map(e -> set(key, campaigns.get(e.ad)), Types.VALUE(LongValue.class));
        } else {
            DeserializationSchema<GenericRecord> avro = new RegistryAvroDeserializationSchema<>(GenericRecord.class, NEEDED, () -> new Header(format));
            keys = read(env, brokers, from, avro, (e, stamp) -> (Long) e.get(2))
                .filter(e -> VIEW.equals(e.get(1))).map(e -> set(key, campaigns.get(e.get(0).toString())), Types.VALUE(LongValue.class));
        }
        keys.keyBy(LongValue::getValue, Types.LONG).window(TumblingEventTimeWindows.of(Duration.ofSeconds(10)))
            .aggregate(new Jobs.Count<>(), new Result()).sinkTo(sink);
        env.execute("ysb");
    }

    private static LongValue set(LongValue reused, long value) {
        reused.setValue(value);
        return reused;
    }

    private static <T> DataStream<T> read(
        StreamExecutionEnvironment env, String brokers, String topic, DeserializationSchema<T> format, SerializableTimestampAssigner<T> time) {
        KafkaSource<T> source = KafkaSource.<T>builder().setBootstrapServers(brokers).setTopics(topic)
            .setStartingOffsets(OffsetsInitializer.earliest()).setBounded(OffsetsInitializer.latest())
            .setProperty("max.poll.records", "5000").setValueOnlyDeserializer(format).build();
        return env.fromSource(source, WatermarkStrategy.<T>forMonotonousTimestamps().withTimestampAssigner(new Starter<>(time)), "events");
    }

    /** Starts the stopwatch at the first event. */
    static final class Starter<T> implements SerializableTimestampAssigner<T> {
        private static final long serialVersionUID = 1;
        private final SerializableTimestampAssigner<T> time;
        private boolean started;

        Starter(SerializableTimestampAssigner<T> time) {
            this.time = time;
        }

        @Override
        public long extractTimestamp(T event, long stamp) {
            if (!started) {
                started = true;
                Stopwatch.start();
            }
            return time.extractTimestamp(event, stamp);
        }
    }

    /** Reads the ID of a record's schema, as Flink's coder for Confluent's registry does. That one needs a library that Maven Central lacks. */
    static final class Header implements SchemaCoder {
        private final String registry;
        private final HashMap<Integer, Schema> schemas = new HashMap<>();

        Header(String registry) {
            this.registry = registry;
        }

        @Override
        public Schema readSchema(InputStream in) throws IOException {
            DataInputStream header = new DataInputStream(in);
            if (header.readByte() != 0) {
                throw new IOException("the record does not begin with the ID of a schema");
            }
            int id = header.readInt();
            Schema schema = schemas.get(id);
            if (schema == null) {
                schema = new Schema.Parser().parse(new ObjectMapper().readTree(URI.create(registry + "/schemas/ids/" + id).toURL()).get("schema").asText());
                schemas.put(id, schema);
            }
            return schema;
        }

        @Override
        public void writeSchema(Schema schema, OutputStream out) {
            throw new UnsupportedOperationException("the job writes no Avro");
        }
    }

    static final class Json extends AbstractDeserializationSchema<Event> {
        private static final long serialVersionUID = 1;
        private static final ObjectReader READER = new ObjectMapper().readerFor(Event.class);

        @Override
        public Event deserialize(byte[] data) throws IOException {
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
