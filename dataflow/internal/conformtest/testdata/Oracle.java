// SPDX-License-Identifier: Apache-2.0

import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.avro.LogicalTypes;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericFixed;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.Utf8;

/** Reads and writes records with Apache Avro and Google's Protobuf. oracles.go describes the protocol. */
public final class Oracle {
    private static final ObjectMapper JSON = JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

    private Oracle() {
    }

    /** Answers each request. It has a "schema", and "records" that are in Base64 unless they are to be written as Avro. */
    public static void main(String[] args) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            Map<String, Object> answer = new HashMap<>();
            try {
                answer.put("Values", answer(JSON.readTree(line)));
            } catch (Exception e) {
                answer.put("Error", e.toString());
            }
            System.out.println(JSON.writeValueAsString(answer));
        }
    }

    private static List<Object> answer(JsonNode request) throws Exception {
        String action = request.get("do").asText();
        String text = request.get("schema").asText();
        // Confluent's clients parse a stored schema without checks.
        Schema schema = switch (action) {
            case "read_avro" -> new Schema.Parser().parse(text);
            case "write_avro" -> new Schema.Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false).parse(text);
            default -> null;
        };
        FileDescriptor file = schema != null ? null
                : FileDescriptor.buildFrom(FileDescriptorProto.parseFrom(Base64.getDecoder().decode(text)), new FileDescriptor[0]);
        List<Object> values = new ArrayList<>();
        for (JsonNode record : request.get("records")) {
            values.add(switch (action) {
                case "read_avro" -> readAvro(schema, record.binaryValue());
                case "write_avro" -> writeAvro(schema, record.toString(), values.size() % 2 == 0);
                case "read_protobuf" -> fromMessage(readProtobuf(file, record.binaryValue()));
                default -> writeProtobuf(file.findMessageTypeByName("Outer").findNestedTypeByName("Row"), record.binaryValue());
            });
        }
        return values;
    }

    private static String hex(byte[] data) {
        return "b" + HexFormat.of().formatHex(data);
    }

    private static Object readAvro(Schema schema, byte[] data) throws IOException {
        BinaryDecoder decoder = DecoderFactory.get().binaryDecoder(data, null);
        Object value = new GenericDatumReader<>(schema).read(null, decoder);
        if (!decoder.isEnd()) {
            throw new IOException("a record is longer than its schema says");
        }
        return fromAvro(schema, value);
    }

    /** Takes Avro's JSON encoding. If blocks is true, arrays and maps are written in blocks that have their sizes. */
    private static String writeAvro(Schema schema, String json, boolean blocks) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Encoder encoder = blocks ? new EncoderFactory().configureBlockSize(64).blockingBinaryEncoder(bytes, null)
                : EncoderFactory.get().binaryEncoder(bytes, null);
        new GenericDatumWriter<>(schema).write(new GenericDatumReader<>(schema).read(null, DecoderFactory.get().jsonDecoder(schema, json)), encoder);
        encoder.flush();
        return hex(bytes.toByteArray());
    }

    private static Object fromAvro(Schema schema, Object value) throws IOException {
        Map<String, Object> members = new HashMap<>();
        switch (schema.getType()) {
            case UNION:
                return fromAvro(schema.getTypes().get(GenericData.get().resolveUnion(schema, value)), value);
            case RECORD:
                for (Schema.Field field : schema.getFields()) {
                    members.put(field.name(), fromAvro(field.schema(), ((GenericRecord) value).get(field.pos())));
                }
                return members;
            case MAP:
                for (Map.Entry<?, ?> entry : ((Map<?, ?>) value).entrySet()) {
                    members.put(entry.getKey().toString(), fromAvro(schema.getValueType(), entry.getValue()));
                }
                return members;
            case ARRAY:
                List<Object> elements = new ArrayList<>();
                for (Object element : (List<?>) value) {
                    elements.add(fromAvro(schema.getElementType(), element));
                }
                return elements;
            case STRING:
                Utf8 text = (Utf8) value;
                return "s" + StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(text.getBytes(), 0, text.getByteLength()));
            case BYTES:
                return fromBytes(schema, Arrays.copyOf(((ByteBuffer) value).array(), ((ByteBuffer) value).remaining()));
            case FIXED:
                return fromBytes(schema, ((GenericFixed) value).bytes());
            case INT, LONG:
                return fromInteger(schema.getLogicalType() == null ? "" : schema.getLogicalType().getName(), value);
            case FLOAT, DOUBLE:
                return "f" + ((Number) value).doubleValue();
            default:
                return value;
        }
    }

    private static String fromBytes(Schema schema, byte[] data) throws IOException {
        if (!(schema.getLogicalType() instanceof LogicalTypes.Decimal decimal)) {
            return hex(data);
        }
        BigDecimal number = new BigDecimal(new BigInteger(data), decimal.getScale());
        if (number.precision() > decimal.getPrecision()) {
            throw new IOException(number + " has too many digits");
        }
        return "n" + number.toPlainString();
    }

    private static String fromInteger(String logical, Object value) {
        return switch (logical.substring(logical.lastIndexOf('-') + 1)) {
            case "date" -> "d" + value;
            case "millis" -> "t" + value + "*1000000";
            case "micros" -> "t" + value + "*1000";
            case "nanos" -> "t" + value + "*1";
            default -> "n" + value;
        };
    }

    /** Follows the path to the message type as Confluent's deserializer does, in which all nested types count. */
    private static Message readProtobuf(FileDescriptor file, byte[] data) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(data);
        Descriptor type = file.getMessageTypes().get(0);
        List<Descriptor> types = file.getMessageTypes();
        for (int left = in.readSInt32(); left > 0; left--) {
            type = types.get(in.readSInt32());
            types = type.getNestedTypes();
        }
        return DynamicMessage.parseFrom(type, in);
    }

    /** Encodes a message again, after the path to its type. */
    private static String writeProtobuf(Descriptor type, byte[] body) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        for (int number : new int[] {2, type.getContainingType().getIndex(), type.getIndex()}) {
            out.writeSInt32NoTag(number);
        }
        DynamicMessage.parseFrom(type, body).writeTo(out);
        out.flush();
        return hex(bytes.toByteArray());
    }

    private static Object fromMessage(Message message) {
        Map<String, Object> members = new HashMap<>();
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            Object value = message.getField(field);
            if (field.isMapField()) {
                Map<String, Object> entries = new HashMap<>();
                for (Object entry : (List<?>) value) {
                    List<FieldDescriptor> parts = field.getMessageType().getFields();
                    entries.put(((Message) entry).getField(parts.get(0)).toString(), fromField(parts.get(1), ((Message) entry).getField(parts.get(1))));
                }
                members.put(field.getName(), entries);
            } else if (field.isRepeated()) {
                members.put(field.getName(), ((List<?>) value).stream().map(element -> fromField(field, element)).toList());
            } else if (!field.hasPresence() || message.hasField(field)) {
                members.put(field.getName(), fromField(field, value));
            }
        }
        return members;
    }

    private static Object fromField(FieldDescriptor field, Object value) {
        return switch (field.getType()) {
            case MESSAGE -> fromMessage((Message) value);
            case BOOL -> value;
            case STRING -> "s" + value;
            case BYTES -> hex(((ByteString) value).toByteArray());
            case FLOAT, DOUBLE -> "f" + ((Number) value).doubleValue();
            case UINT32 -> "n" + Integer.toUnsignedString((Integer) value);
            case UINT64 -> "n" + Long.toUnsignedString((Long) value);
            default -> "n" + value;
        };
    }
}
