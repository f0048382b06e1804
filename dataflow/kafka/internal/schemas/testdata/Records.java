// SPDX-License-Identifier: Apache-2.0

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;

/** Prints the binary encoding that Apache Avro gives to records in its JSON encoding. */
public final class Records {
    private Records() {
    }

    /** Takes a schema and a file with a record on each line, and prints a line of hexadecimal digits for each record. */
    public static void main(String[] args) throws IOException {
        Schema schema = new Schema.Parser().parse(args[0]);
        for (String line : Files.readAllLines(Path.of(args[1]))) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            Encoder encoder = EncoderFactory.get().directBinaryEncoder(bytes, null);
            new GenericDatumWriter<>(schema).write(new GenericDatumReader<>(schema).read(null, DecoderFactory.get().jsonDecoder(schema, line)), encoder);
            System.out.println(HexFormat.of().formatHex(bytes.toByteArray()));
        }
    }
}
