// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The record of a field state that lists its fields. It is text with one line for each, so that gust's commands can read it. */
final class Catalog {
    /** The number of a field that is part of the snapshot. */
    static final int SNAPSHOT = 0;

    /** A field, the number of its map, the arguments of its type, how and why it is kept that way, and what that costs, if it is known. */
    record Line(String path, int map, String typeArguments, String how, String cost) {}

    private Catalog() {}

    static Map<String, Line> read(Store store) {
        Map<String, Line> lines = new TreeMap<>();
        byte[] stored = store.get(Keys.catalog());
        for (String line : stored == null ? List.<String>of() : new String(stored, StandardCharsets.UTF_8).lines().toList()) {
            String[] parts = line.split("\t", -1);
            if (parts.length < 4 || !parts[1].matches("\\d{1,3}")) {
                throw new FieldException(null, "the list of its stored fields is damaged", "Import an export of the topology's state.");
            }
            lines.put(parts[0], new Line(parts[0], Integer.parseInt(parts[1]), parts[2], parts[3], ""));
        }
        return lines;
    }

    static void write(Store store, Collection<Line> lines) {
        String text = lines.stream().map(l -> l.path + "\t" + l.map + "\t" + l.typeArguments + "\t" + l.how + (l.cost.isEmpty() ? "" : "\t" + l.cost) + "\n")
                .collect(Collectors.joining());
        store.put(Keys.catalog(), text.getBytes(StandardCharsets.UTF_8));
    }
}
