// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.store.Store;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;

/** The records that a state keeps about itself. Each is a set of lines, so that rescaling can merge them without understanding them. */
enum Metadata {
    FINGERPRINT(4),
    LAST_BATCH(5),
    REMOVALS(6),
    LAST_SHARING(12);

    private final byte number;

    Metadata(int number) {
        this.number = (byte) number;
    }

    byte[] key() {
        return new byte[] {(byte) 0xFF, number};
    }

    <T> List<T> read(String state, Store store, Function<String[], T> parser) {
        byte[] text = store.get(key());
        try {
            return text == null ? List.of() : new String(text, StandardCharsets.UTF_8).lines().map(line -> parser.apply(line.split("\t", -1))).toList();
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new TridentStateError(state, "its record " + this + " is damaged", TridentStateError.DAMAGED);
        }
    }

    void write(Store store, List<String> lines) {
        if (lines.isEmpty()) {
            store.delete(key());
        } else {
            store.put(key(), (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }
}
