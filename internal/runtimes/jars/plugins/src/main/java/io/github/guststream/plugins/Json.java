// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Helpers for the JSON of calls and replies. Storm's releases bundle different JSON libraries under different package names, and offer
 * only the parser through a common method.
 */
final class Json {
    private Json() {
    }

    /** Builds a map from alternating keys and values. */
    static Map<String, Object> object(Object... pairs) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (int i = 0; i < pairs.length; i += 2) {
            map.put((String) pairs[i], pairs[i + 1]);
        }
        return map;
    }

    @SuppressWarnings("unchecked")
    static Map<String, Object> map(Object value) {
        return value == null ? Collections.emptyMap() : (Map<String, Object>) value;
    }

    @SuppressWarnings("unchecked")
    static <T> List<T> list(Object value) {
        return value == null ? Collections.emptyList() : (List<T>) value;
    }

    static List<Map<String, Object>> maps(Object value) {
        return list(value);
    }

    static int integer(Object value) {
        return ((Number) value).intValue();
    }

    /** Copies a value with the types that it has when Storm reads it from storm.yaml, because plug-ins cast to those. */
    static Object withYamlTypes(Object value) {
        if (value instanceof Map) {
            Map<String, Object> copy = new LinkedHashMap<>();
            map(value).forEach((key, entry) -> copy.put(key, withYamlTypes(entry)));
            return copy;
        }
        if (value instanceof List) {
            List<Object> copy = new ArrayList<>();
            list(value).forEach(entry -> copy.add(withYamlTypes(entry)));
            return copy;
        }
        if (value instanceof Long && ((Long) value).intValue() == (Long) value) {
            return ((Long) value).intValue();
        }
        if (value instanceof BigDecimal || value instanceof Float) {
            return Double.valueOf(value.toString());
        }
        return value;
    }

    /** Returns the JSON of a value. An object of a type that JSON lacks becomes its string. */
    static String write(Object value) {
        StringBuilder out = new StringBuilder();
        append(out, value);
        return out.toString();
    }

    private static void append(StringBuilder out, Object value) {
        String separator = "";
        if (value instanceof Map) {
            out.append('{');
            for (Map.Entry<?, ?> entry : ((Map<?, ?>) value).entrySet()) {
                quote(out.append(separator), String.valueOf(entry.getKey()));
                append(out.append(':'), entry.getValue());
                separator = ",";
            }
            out.append('}');
        } else if (value instanceof Collection) {
            out.append('[');
            for (Object entry : (Collection<?>) value) {
                append(out.append(separator), entry);
                separator = ",";
            }
            out.append(']');
        } else if (value instanceof Object[]) {
            append(out, Arrays.asList((Object[]) value));
        } else if (value instanceof Double || value instanceof Float) {
            out.append(Double.isFinite(((Number) value).doubleValue()) ? value : "null");
        } else if (value == null || value instanceof Number || value instanceof Boolean) {
            out.append(value);
        } else {
            quote(out, value.toString());
        }
    }

    private static void quote(StringBuilder out, String text) {
        out.append('"');
        for (char c : text.toCharArray()) {
            if (c < ' ' || c == '"' || c == '\\') {
                out.append(String.format("\\u%04x", (int) c));
            } else {
                out.append(c);
            }
        }
        out.append('"');
    }
}
