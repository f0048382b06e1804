// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.store.Keys;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Deletes the records of the {@link SharedObjects} that no entry refers to any more. It reads the whole state, so it runs rarely. */
final class UnusedRecords {
    private static final int MIN_CREATED = 4096;

    private final ByteStore store;
    private final StateFormat format;
    /** A task begins close to its first search, so that restarts cannot put it off for good. */
    private long createdUntilSearch = MIN_CREATED / 16;

    UnusedRecords(ByteStore store, StateFormat format) {
        this.store = store;
        this.format = format;
    }

    void noteCreation() {
        createdUntilSearch--;
    }

    /** All changes must have been written. The records of the objects on the heap stay. With a time to live, the records expire by themselves. */
    void deleteIfDue(Predicate<String> isOnHeap) {
        if (createdUntilSearch > 0 || store.expires()) {
            return;
        }
        String mark = text(format.encodeValue(new SharedObjects.Reference("0".repeat(SharedObjects.ID_LENGTH))));
        String prefix = mark.substring(0, mark.length() - SharedObjects.ID_LENGTH);
        Map<String, List<String>> unreached = new HashMap<>();
        Deque<String> reached = new ArrayDeque<>();
        long[] entries = {0};
        store.entries().forEachRemaining(entry -> {
            String id = Keys.sharedId(entry.getKey());
            List<String> referred = idsIn(text(entry.getValue()), prefix);
            entries[0]++;
            if (id == null) {
                reached.addAll(referred);
            } else {
                unreached.put(id, format.isForward(entry.getValue()) ? List.of((String) format.decodeValue(entry.getValue())) : referred);
            }
        });
        unreached.keySet().stream().filter(isOnHeap).forEach(reached::add);
        while (!reached.isEmpty()) {
            List<String> referred = unreached.remove(reached.pop());
            reached.addAll(referred == null ? List.of() : referred);
        }
        unreached.keySet().forEach(id -> store.delete(Keys.shared(id)));
        createdUntilSearch = Math.max(MIN_CREATED, entries[0] / 4);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /** Bytes that only look like a reference do no harm. */
    private static List<String> idsIn(String value, String prefix) {
        List<String> ids = new ArrayList<>(0);
        for (int at = value.indexOf(prefix); at >= 0; at = value.indexOf(prefix, at + 1)) {
            int start = at + prefix.length();
            ids.add(value.substring(start, Math.min(value.length(), start + SharedObjects.ID_LENGTH)));
        }
        return ids;
    }
}
