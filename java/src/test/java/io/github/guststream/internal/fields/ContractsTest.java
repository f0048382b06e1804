// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.testing.ConcurrentMapTestSuiteBuilder;
import com.google.common.collect.testing.MapTestSuiteBuilder;
import com.google.common.collect.testing.SetTestSuiteBuilder;
import com.google.common.collect.testing.TestStringMapGenerator;
import com.google.common.collect.testing.TestStringSetGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.MapFeature;
import com.google.common.collect.testing.testers.CollectionAddAllTester;
import com.google.common.collect.testing.testers.CollectionAddTester;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import junit.framework.TestResult;
import junit.framework.TestSuite;
import org.junit.jupiter.api.Test;

/** Runs Guava's suites for the JDK's collections on each replacement, with a cache of two entries. */
class ContractsTest {
    private static final int TWO_ENTRIES = 320;

    static class Holder extends Task.Bolt {
        Map<String, String> map = new HashMap<>();
        Map<String, String> concurrent = new ConcurrentHashMap<>();
        ConcurrentHashMap<String, String> declared = new ConcurrentHashMap<>();
        Set<String> set = new HashSet<>();
        Set<String> concurrentSet = ConcurrentHashMap.newKeySet();
    }

    /** The entries are put, committed and restored, so that the cache has none of them at first. */
    private static <T> T restored(String path, Function<Holder, T> field, Consumer<T> fill) {
        Task task = new Task(path);
        task.conf = Map.of(FieldSettings.VERSION, FieldSettings.KEYS_VERSION);
        task.cacheBytes = TWO_ENTRIES;
        Holder first = task.start(new Holder());
        fill.accept(field.apply(first));
        task.commit(() -> { });
        T replacement = field.apply(task.start(new Holder()));
        assertTrue(replacement instanceof Replacement, path + " has not been replaced");
        return replacement;
    }

    private static TestStringMapGenerator maps(String path, Function<Holder, Map<String, String>> field) {
        return new TestStringMapGenerator() {
            @Override
            protected Map<String, String> create(Map.Entry<String, String>[] entries) {
                return restored(path, field, map -> Arrays.stream(entries).forEach(entry -> map.put(entry.getKey(), entry.getValue())));
            }
        };
    }

    private static SetTestSuiteBuilder<String> sets(String path, Function<Holder, Set<String>> field) {
        return SetTestSuiteBuilder.using(new TestStringSetGenerator() {
            @Override
            protected Set<String> create(String[] elements) {
                return restored(path, field, set -> Collections.addAll(set, elements));
            }
        }).named(path).withFeatures(CollectionSize.ANY, CollectionFeature.GENERAL_PURPOSE, CollectionFeature.SERIALIZABLE);
    }

    /** A suite has thousands of cases, which are reported as one test. */
    private static void run(TestSuite suite) {
        TestResult result = new TestResult();
        suite.run(result);
        assertTrue(result.runCount() > 100, "only " + result.runCount() + " cases have run");
        assertEquals(List.of(), Stream.concat(Collections.list(result.errors()).stream(), Collections.list(result.failures()).stream())
                .map(Object::toString).toList());
    }

    @Test
    void aHashMapKeepsItsContract() {
        run(MapTestSuiteBuilder.using(maps("map", bolt -> bolt.map)).named("map").withFeatures(CollectionSize.ANY, MapFeature.GENERAL_PURPOSE,
                MapFeature.ALLOWS_NULL_KEYS, MapFeature.ALLOWS_NULL_VALUES, MapFeature.ALLOWS_ANY_NULL_QUERIES,
                MapFeature.FAILS_FAST_ON_CONCURRENT_MODIFICATION, CollectionFeature.SUPPORTS_ITERATOR_REMOVE, CollectionFeature.SERIALIZABLE)
                .createTestSuite());
    }

    /** The entries of the JDK's own map can be added to, which Guava's suite does not expect. */
    private static TestSuite concurrent(String path, Function<Holder, Map<String, String>> field) {
        return ConcurrentMapTestSuiteBuilder.using(maps(path, field)).named(path)
                .withFeatures(CollectionSize.ANY, MapFeature.GENERAL_PURPOSE, CollectionFeature.SUPPORTS_ITERATOR_REMOVE, CollectionFeature.SERIALIZABLE)
                .suppressing(Stream.<Class<?>>of(CollectionAddTester.class, CollectionAddAllTester.class).flatMap(tester -> Arrays.stream(tester.getMethods()))
                        .filter(method -> method.getName().contains("_unsupported")).toList()).createTestSuite();
    }

    @Test
    void aConcurrentMapKeepsItsContract() {
        run(concurrent("concurrent", bolt -> bolt.concurrent));
    }

    /** Its key set is a copy that cannot be changed, and the analysis chooses a snapshot for a bolt that changes the key set. */
    @Test
    void aMapThatIsDeclaredAsAConcurrentHashMapKeepsItsContract() {
        run(withoutChangesOfKeys(concurrent("declared", bolt -> bolt.declared)));
    }

    private static TestSuite withoutChangesOfKeys(TestSuite suite) {
        TestSuite rest = new TestSuite(suite.getName());
        for (junit.framework.Test test : Collections.list(suite.tests())) {
            if (test instanceof TestSuite inner) {
                rest.addTest(withoutChangesOfKeys(inner));
            } else if (!test.toString().matches(".* keys .*|.*KeySet.*")) {
                rest.addTest(test);
            }
        }
        return rest;
    }

    @Test
    void aHashSetKeepsItsContract() {
        run(sets("set", bolt -> bolt.set).withFeatures(CollectionFeature.ALLOWS_NULL_VALUES, CollectionFeature.FAILS_FAST_ON_CONCURRENT_MODIFICATION)
                .createTestSuite());
    }

    @Test
    void aConcurrentSetKeepsItsContract() {
        run(sets("concurrentSet", bolt -> bolt.concurrentSet).createTestSuite());
    }
}
