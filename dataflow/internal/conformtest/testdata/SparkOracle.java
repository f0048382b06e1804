// SPDX-License-Identifier: Apache-2.0

import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import scala.jdk.javaapi.CollectionConverters;

/** Reads Parquet files with Apache Spark, in its default settings for them. oracles.go describes the protocol. */
public final class SparkOracle {
    private static final ObjectMapper JSON = JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

    private SparkOracle() {
    }

    /** Answers each request with the rows of its "paths", which it reads as one table. */
    public static void main(String[] args) throws IOException {
        PrintStream out = System.out;
        System.setOut(System.err);
        SparkSession spark = SparkSession.builder().master("local[1]").config("spark.ui.enabled", false).config("spark.driver.host", "127.0.0.1")
                .config("spark.driver.bindAddress", "127.0.0.1").config("spark.sql.datetime.java8API.enabled", true).getOrCreate();
        spark.sparkContext().setLogLevel("ERROR");
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            Map<String, Object> answer = new HashMap<>();
            try {
                String[] paths = JSON.treeToValue(JSON.readTree(line).get("paths"), String[].class);
                answer.put("Values", spark.read().parquet(paths).collectAsList().stream().map(SparkOracle::tree).toList());
            } catch (Exception e) {
                answer.put("Error", e + ", caused by " + e.getCause());
            }
            out.println(JSON.writeValueAsString(answer));
        }
        spark.stop();
    }

    private static Object tree(Object value) {
        Map<String, Object> members = new HashMap<>();
        if (value instanceof Row row) {
            for (int i = 0; i < row.size(); i++) {
                members.put(row.schema().fieldNames()[i], tree(row.get(i)));
            }
            return members;
        }
        if (value instanceof scala.collection.Map<?, ?> map) {
            CollectionConverters.asJava(map).forEach((key, item) -> members.put(key.toString(), tree(item)));
            return members;
        }
        if (value instanceof scala.collection.Seq<?> list) {
            return CollectionConverters.asJava(list).stream().map(SparkOracle::tree).toList();
        }
        return value == null || value instanceof Boolean ? value : leaf(value);
    }

    private static String leaf(Object value) {
        if (value instanceof LocalDateTime clock) {
            return leaf(clock.toInstant(ZoneOffset.UTC));
        }
        if (value instanceof Instant time) {
            return "t" + (time.getEpochSecond() * 1_000_000 + time.getNano() / 1000) + "*1000";
        }
        if (value instanceof LocalDate date) {
            return "d" + date.toEpochDay();
        }
        if (value instanceof byte[] data) {
            return "b" + HexFormat.of().formatHex(data);
        }
        if (value instanceof BigDecimal number) {
            return "n" + number.toPlainString();
        }
        if (value instanceof Float || value instanceof Double) {
            return "f" + ((Number) value).doubleValue();
        }
        return (value instanceof Number ? "n" : "s") + value;
    }
}
