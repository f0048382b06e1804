// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.storm.tuple.Tuple;

/** Records one run of a generated topology, and checks it while it runs. A tuple's values are its name, a key, its roots and a sequence number. */
final class Trace {
    /** Components are serialized, so they find their trace here. */
    static volatile Trace current;

    /** What has happened in one spout tuple's tree. {@code racy} means that timing decides Storm's own result. */
    static final class Root {
        int open;
        boolean failed;
        boolean racy;
        String result;
    }

    final Map<String, Root> roots = new TreeMap<>();
    final List<String> received = new ArrayList<>();
    final List<String> violations = new ArrayList<>();
    final List<String> overtaken = new ArrayList<>();
    /** For each tuple and task, the number that the emit has named minus the number that have arrived. */
    final Map<String, Integer> balance = new HashMap<>();
    /** The tuples that are not yet emitted by the spouts, or not yet handled by the bolts. */
    final AtomicInteger unfinished = new AtomicInteger();
    private final Map<String, Integer> sequences = new HashMap<>();

    synchronized void update(Collection<String> names, Consumer<Root> change) {
        names.forEach(name -> change.accept(roots.computeIfAbsent(name, unused -> new Root())));
    }

    /** Emits a tuple. Its receivers may finish before their number is known, so a reserve keeps the run from looking finished. */
    void emit(String name, List<String> counted, Supplier<List<Integer>> emit) {
        int reserve = 1000;
        unfinished.addAndGet(reserve);
        List<Integer> tasks = emit.get();
        synchronized (this) {
            update(counted, root -> root.open += tasks.size());
            tasks.forEach(task -> balance.merge(name + " to " + task, 1, Integer::sum));
        }
        unfinished.addAndGet(tasks.size() - reserve);
    }

    synchronized void arrived(Tuple tuple, int task, String receiver) {
        received.add(receiver + " " + tuple.getSourceComponent() + " " + tuple.getSourceStreamId() + " " + tuple.getStringByField("name"));
        balance.merge(tuple.getString(0) + " to " + task, -1, Integer::sum);
        Integer before = sequences.put(tuple.getSourceTask() + " to " + task, tuple.getInteger(3));
        if (before != null && before >= tuple.getInteger(3)) {
            overtaken.add(tuple + " reached task " + task + " after number " + before);
        }
    }

    synchronized void result(String name, String result, boolean acking) {
        Root root = roots.get(name);
        if (root.result != null || acking && result.equals("ack") && (root.open != 0 || root.failed)) {
            violations.add(name + ": " + result + " after " + root.result + ", with " + root.open + " open tuples; failed: " + root.failed);
        }
        root.result = result;
    }

    synchronized boolean all(Predicate<Root> condition) {
        return roots.values().stream().allMatch(condition);
    }

    synchronized List<String> results() {
        return roots.entrySet().stream().map(each -> each.getKey() + " " + (each.getValue().racy ? "either" : each.getValue().result)).toList();
    }
}
