// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.inquiry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Plays the transcripts that the Go implementation plays too. Their README has the format. */
public final class Transcripts {
    private Transcripts() {}

    /** Passes the words of each event to a function that returns its decision. */
    public static void play(String directory, Function<List<String>, String> handle) throws IOException {
        List<Path> files;
        try (Stream<Path> listed = Files.list(Path.of("src/test/resources/transcripts", directory))) {
            files = listed.sorted().toList();
        }
        assertFalse(files.isEmpty());
        List<String> wrong = new ArrayList<>();
        for (Path file : files) {
            List<String> lines = Files.readAllLines(file);
            for (int i = 0; i < lines.size(); i++) {
                String line = lines.get(i);
                if (line.isEmpty() || line.startsWith("#")) {
                    continue;
                }
                String[] parts = line.split("->", -1);
                String got = handle.apply(List.of(parts[0].strip().split(" ")));
                if (!got.equals(parts.length == 1 ? "" : parts[1].strip())) {
                    wrong.add(file.getFileName() + ":" + (i + 1) + ": " + line + ": got \"" + got + "\"");
                }
            }
        }
        assertEquals(List.of(), wrong);
    }

    /** Returns the number in a word such as timeout=30, or 0. */
    public static long setting(List<String> event, String name) {
        return event.stream().filter(word -> word.matches(name + "=\\d+")).mapToLong(word -> Long.parseLong(word.substring(name.length() + 1))).sum();
    }
}
