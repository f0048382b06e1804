// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Writes one value of a tuple as JSON, with a bounded length and depth. An object of another class is written as its {@code toString}. */
final class Json {
    private static final int MAX_VALUE = 4 << 10;
    /** Further values are left out. A character takes up to three bytes, so a tuple has about as many as a sample may. */
    private static final int MAX_TUPLE = Tap.MAX_BYTES / 3;
    private static final int MAX_DEPTH = 16;
    private static final int SHORTEST_TEXT = 32;

    private final StringBuilder out = new StringBuilder();
    private boolean cut;

    private Json() {}

    static String tuple(int task, String stream, List<String> fields, List<Object> values) {
        StringBuilder names = new StringBuilder();
        StringBuilder texts = new StringBuilder();
        boolean anyCut = false;
        for (int i = 0; i < values.size(); i++) {
            boolean fits = texts.length() < MAX_TUPLE;
            Json value = of(fits ? values.get(i) : "...");
            names.append(i == 0 ? "" : ",").append(of(i < fields.size() ? fields.get(i) : "#" + i).out);
            texts.append(i == 0 ? "" : ",").append(value.out);
            anyCut |= value.cut || !fits;
        }
        return "{\"time\":" + System.currentTimeMillis() + ",\"task\":" + task + ",\"stream\":" + of(stream).out
                + ",\"fields\":[" + names + "],\"values\":[" + texts + "],\"cut\":" + anyCut + "}";
    }

    private static Json of(Object value) {
        Json json = new Json();
        try {
            json.value(value, 0);
        } catch (Exception | StackOverflowError | AssertionError | LinkageError e) { // A user's toString must not end the worker.
            json.out.setLength(0);
            json.cut = true;
            json.text("(" + value.getClass().getName() + " cannot be shown)");
        }
        return json;
    }

    private void value(Object value, int depth) {
        if (value == null || value instanceof Boolean || isPlainNumber(value)) {
            out.append(value);
        } else if (depth > MAX_DEPTH) {
            cut = true;
            text("...");
        } else if (value instanceof byte[]) {
            bytes((byte[]) value);
        } else if (value instanceof Collection) {
            list('[', ']', ((Collection<?>) value).iterator(), element -> value(element, depth + 1));
        } else if (value.getClass().isArray()) {
            list('[', ']', IntStream.range(0, Array.getLength(value)).iterator(), i -> value(Array.get(value, i), depth + 1));
        } else if (value instanceof Map) {
            list('{', '}', ((Map<?, ?>) value).entrySet().iterator(), entry -> {
                text(String.valueOf(entry.getKey()));
                out.append(':');
                value(entry.getValue(), depth + 1);
            });
        } else {
            text(value.toString());
        }
    }

    private static boolean isPlainNumber(Object value) {
        return value instanceof Long || value instanceof Integer || value instanceof Short || value instanceof Byte
                || (value instanceof Double || value instanceof Float) && Double.isFinite(((Number) value).doubleValue());
    }

    private <T> void list(char left, char right, Iterator<T> elements, Consumer<T> write) {
        out.append(left);
        for (String separator = ""; elements.hasNext() && out.length() < MAX_VALUE; separator = ",") {
            out.append(separator);
            write.accept(elements.next());
        }
        cut |= elements.hasNext();
        out.append(right);
    }

    /** Writes valid UTF-8 as text, and anything else in hexadecimal. It decodes only the part that can be shown. */
    private void bytes(byte[] bytes) {
        CharBuffer decoded = CharBuffer.allocate(Math.min(bytes.length, MAX_VALUE + 2));
        if (!StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes), decoded, true).isError()) {
            text(decoded.flip());
        } else {
            StringBuilder hex = new StringBuilder("0x");
            for (int i = 0; i < Math.min(bytes.length, MAX_VALUE); i++) {
                hex.append(Character.forDigit(bytes[i] >> 4 & 15, 16)).append(Character.forDigit(bytes[i] & 15, 16));
            }
            text(hex);
        }
    }

    private void text(CharSequence text) {
        int shown = Math.min(text.length(), Math.max(MAX_VALUE - out.length(), SHORTEST_TEXT));
        out.append('"');
        for (int i = 0; i < shown; i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                out.append('\\').append(c);
            } else if (c < ' ' || c == '<' || c == '>' || c == '&') { // The supervisor would escape these three, after the size is counted.
                out.append(c == '\n' ? "\\n" : String.format("\\u%04x", (int) c));
            } else {
                out.append(c);
            }
        }
        cut |= shown < text.length();
        out.append(shown < text.length() ? "...\"" : "\"");
    }
}
