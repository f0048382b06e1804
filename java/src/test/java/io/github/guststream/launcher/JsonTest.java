// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a tap shows the values of a Java worker. */
class JsonTest {
    private static String shown(Object... values) {
        return Json.tuple(1, "default", List.of(), Arrays.asList(values));
    }

    @Test
    void bytesAreTextOrHexadecimal() {
        String json = shown("a\n".getBytes(StandardCharsets.UTF_8), new byte[] {-1, 0}, new byte[0], null);
        assertTrue(json.endsWith("[\"a\\n\",\"0xff00\",\"\",null],\"cut\":false}"), json);
    }

    @Test
    void onlyTheBeginningOfLongBytesIsDecoded() {
        byte[] bytes = "x".repeat(1 << 20).getBytes(StandardCharsets.UTF_8);
        bytes[bytes.length - 1] = -1;
        assertTrue(shown(bytes).endsWith("xx...\"],\"cut\":true}"));
    }

    @Test
    void wideTupleFitsAnAnswer() {
        String json = shown(Collections.nCopies(100, new byte[4000]).toArray());
        assertTrue(json.length() < Tap.MAX_BYTES && json.endsWith("\"cut\":true}"), json.length() + " characters");
    }
}
