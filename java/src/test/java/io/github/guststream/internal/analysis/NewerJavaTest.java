// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.io.TempDir;

/** Checks that no method of the newest Java hides a change from the analysis. */
@EnabledForJreRange(minVersion = 25)
class NewerJavaTest {
    private static final Path KNOWN = Path.of("src", "test", "findings", "KnownMethods.txt");
    private static final String MEMBERS = "Map<String, long[]> m = new HashMap<>(Map.of(\"a\", new long[1]));"
            + " static final ScopedValue<Map<String, long[]>> NOW = ScopedValue.newInstance();";
    private static final List<String> CHANGES = List.of(
            "m.values().stream().gather(Gatherer.<long[], Long>of((state, cell, next) -> next.push(++cell[0]))).toList();",
            "m.values().stream().gather(Gatherers.fold(() -> 0L, (Long sum, long[] cell) -> sum + ++cell[0])).toList();",
            "m.values().stream().gather(Gatherers.windowFixed(1)).forEach(window -> window.get(0)[0]++);",
            "Stream.of(k).gather(Gatherer.<String, long[]>of((state, key, next) -> next.push(m.get(key)))).forEach(cell -> cell[0]++);",
            "Stream.of(k).gather(Gatherer.<String, Map<String, long[]>, Long>ofSequential(() -> m, (all, key, next) -> ++all.get(key)[0] > 0)).toList();",
            "ScopedValue.where(NOW, m).run(() -> NOW.get().get(k)[0]++);",
            "ScopedValue.where(NOW, m).run(() -> NOW.orElse(null).put(k, new long[1]));",
            "ScopedValue.where(NOW, Map.of()).call(() -> m).get(k)[0]++;",
            "new LinkedHashMap<>(m).sequencedValues().getFirst()[0]++;");

    @Test
    void changesThroughNewMethodsAreSeen(@TempDir Path dir) throws IOException {
        StringBuilder source = new StringBuilder();
        for (int i = 0; i < CHANGES.size(); i++) {
            source.append("class B%d extends Base { %s void run(Tuple t, String k) { %s out.emit(new Values(m.get(k)[0])); } }\n"
                    .formatted(i, MEMBERS, CHANGES.get(i)));
        }
        ClassLoader files = Bolts.compileWithBase(dir, source.toString());
        for (int i = 0; i < CHANGES.size(); i++) {
            List<Finding> changed = Analysis.of(files, "app.B" + i, List.of()).changedFields();
            assertTrue(changed.stream().anyMatch(finding -> finding.path().equals("m") && finding.isSelected()), CHANGES.get(i) + " gives " + changed);
        }
    }

    @Test
    void aLambdaRunsForAMethodThatItsInterfaceDeclaresAbstractAgain(@TempDir Path dir) throws IOException {
        ClassLoader files = Bolts.compileWithBase(dir, """
                interface Boxed { void apply(Object o); default void applyInt(int i) { apply(i); } }
                interface Plain extends Boxed { void applyInt(int i); default void apply(Object o) { applyInt((Integer) o); } }
                class B extends Base { long sum; void run(Tuple t, String k) { Plain add = i -> sum += i; add.apply(1); out.emit(new Values(sum)); } }
                """);
        List<Finding> changed = Analysis.of(files, "app.B", List.of()).changedFields();
        assertTrue(changed.stream().anyMatch(finding -> finding.path().equals("sum") && finding.isSelected()), changed.toString());
    }

    /** The table matches names, so a new method can fall under it. JdkMethodsTest must then agree, with all its methods, before the file is recorded. */
    @Test
    void theTableTakesNoNewMethodForKnown() throws IOException {
        Classes classes = new Classes(ClassLoader.getSystemClassLoader(), new Budget(Long.MAX_VALUE));
        Map<String, Set<String>> byName = exportedClasses().filter(type -> Containers.isContainer(type, classes) && classes.role(type) == Role.DATA)
                .map(classes::find).filter(type -> Modifier.isPublic(type.access())).flatMap(type -> type.methods().stream())
                .filter(method -> Modifier.isPublic(method.access) && !method.member.parameters().stream().allMatch(classes::isValue))
                .filter(method -> KnownMethods.include(method.member, method.isStatic(), classes) && !KnownMethods.isFlat(method.member))
                .map(method -> method.member).collect(Collectors.groupingBy(Member::name, Collectors.mapping(member ->
                        member.parameters().stream().map(Member::simpleName).collect(Collectors.joining(",")), Collectors.toCollection(TreeSet::new))));
        List<String> found = byName.keySet().stream().sorted().map(name -> name + " " + String.join(" ", byName.get(name))).toList();
        if (Boolean.getBoolean("gust.findings.record")) {
            Files.write(KNOWN, found);
        }
        assertEquals(Files.readAllLines(KNOWN), found);
    }

    private static Stream<String> exportedClasses() {
        return ModuleLayer.boot().modules().stream().filter(module -> module.getName().startsWith("java.")).flatMap(module -> module.getDescriptor().exports()
                .stream().filter(export -> !export.isQualified()).map(ModuleDescriptor.Exports::source).flatMap(name -> classesIn(module, name)));
    }

    private static Stream<String> classesIn(Module module, String name) {
        String folder = name.replace('.', '/');
        String[] files;
        try (Stream<Path> all = Files.list(Path.of(URI.create("jrt:/" + module.getName() + "/" + folder)))) {
            files = all.map(path -> path.getFileName().toString()).filter(file -> file.endsWith(".class")).toArray(String[]::new);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
        return Stream.of(files).map(file -> folder + "/" + file.replace(".class", ""));
    }
}
