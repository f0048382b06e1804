// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Class files that are new, damaged or huge. */
class ClassFilesTest {
    private static final String BOLT = "class B extends Base { record Word(String a) {} Word last; void run(Tuple t, String k) { last = new Word(k); } }";

    @TempDir
    private Path dir;

    @Test
    void readsVersionsThatAsmDoesNotKnow() throws IOException {
        ClassLoader files = Bolts.compileWithBase(dir, BOLT);
        Path file = dir.resolve("app/B.class");
        Files.write(file, ByteBuffer.wrap(Files.readAllBytes(file)).putInt(4, 99).array());
        assertEquals("last SNAPSHOT", Bolts.summary(Analysis.of(files, "app.B", List.of())));
    }

    @Test
    void understandsAllCodeOfTheJdksUtilities() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of(URI.create("jrt:/java.base/java/util")))) {
            for (Path file : files.filter(f -> f.toString().endsWith(".class")).toList()) {
                Asm.parse(Files.readAllBytes(file), true).methods().stream().filter(m -> (m.access & (Modifier.ABSTRACT | Modifier.NATIVE)) == 0)
                        .forEach(m -> assertNotNull(m.statements, m.member::toString));
            }
        }
    }

    @Test
    @Tag("long")
    void answersForEveryDamagedFile() throws IOException {
        ClassLoader files = Bolts.compileWithBase(dir, BOLT);
        Path file = dir.resolve("app/B.class");
        byte[] whole = Files.readAllBytes(file);
        for (int i = 0; i < whole.length; i += 3) {
            byte[] damaged = whole.clone();
            damaged[i]++;
            Files.write(file, damaged);
            assertTrue(Survey.describe(files, List.of("app.B"), List.of("last.a"), List.of("last")).matches(".*\"(fields|error)\":.*"));
        }
        Files.write(file, Arrays.copyOf(whole, 40));
        assertEquals("{\"class\":\"app.B\",\"error\":\"the class app.B is missing or cannot be read\"}",
                Survey.describe(files, List.of("org.apache.storm.topology.BasicBoltExecutor", "app.B"), List.of(), List.of()));
    }

    @Test
    void listsTheNamedFieldsThatDoNotExist() throws IOException {
        ClassLoader files = Bolts.compileWithBase(dir, "class Service { int totals; } class B extends Base { static int all; Service service; Runnable plugin;"
                + " void setUp(TopologyContext c) { service = new Service(); } void run(Tuple t, String k) { service.totals++; } }");
        String answer = Survey.describe(files, List.of("app.B"), List.of("out", "service.totals", "service.total", "plugin.hidden", "all"), List.of());
        assertEquals("\"unknown\":{\"service.total\":[\"service.totals\"],\"all\":[\"service\", \"plugin\", \"out\"]}}",
                answer.substring(answer.indexOf("\"unknown")));
    }

    @Test
    @Tag("long")
    void givesUpOnCodeThatTakesTooManySteps() throws IOException {
        ClassLoader files = Bolts.compileWithBase(dir, "class B extends Base { void run(Tuple t, String k) { new Tree().grow(); } }"
                + "class Tree { void grow() { " + "new Tree().grow();".repeat(200) + " } }");
        assertEquals("its code is too large to analyse", assertThrows(AnalysisException.class, () -> Analysis.of(files, "app.B", List.of())).getMessage());
    }
}
