// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import io.github.guststream.internal.inquiry.Forgotten;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Lists the trees of which this worker holds a tuple or an ack, for the searches of an inquiry. Any thread may use it.
 *
 * <p>Ending a tree costs nothing here. The list drops the ended entries whenever it has doubled. If too many remain, as with a bolt that never
 * acks, it moves the oldest to a set of a fixed size.
 */
final class OpenTrees {
    static final int MAX_LISTED = 1 << 17;
    private static final int FIRST_SWEEP = 1024;
    private static final long HOLDER_ECHO = TimeUnit.SECONDS.toNanos(5);

    /** Collects the suspects that are held when it begins, or at any time until its end. */
    final class Search {
        private final Set<Long> missing = new HashSet<>();
        private final List<Long> found = new ArrayList<>();

        private void see(long root) {
            if (missing.remove(root)) {
                found.add(root);
            }
        }

        long[] end() {
            synchronized (OpenTrees.this) {
                searches.remove(this);
                return found.stream().mapToLong(Long::longValue).toArray();
            }
        }
    }

    private final List<Held> listed = new ArrayList<>();
    private final List<Search> searches = new ArrayList<>();
    /** It has, by task, when a search last found a suspect there. */
    private final Map<Integer, Long> holders = new HashMap<>();
    private final Forgotten forgotten;
    private int sweepAt = FIRST_SWEEP;

    OpenTrees(long timeoutNanos) {
        forgotten = new Forgotten(timeoutNanos, System.nanoTime());
    }

    /** Must be called while the tuples or acks from which the entries follow are still held, or have not been queued for an executor. */
    synchronized void addAll(List<? extends Held> entries) {
        for (int i = 0; i < searches.size(); i++) {
            Search search = searches.get(i);
            entries.forEach(entry -> search.see(entry.root()));
        }
        listed.addAll(entries);
        if (listed.size() >= sweepAt) {
            sweep();
        }
    }

    Held.Message hold(long root) {
        Held.Message message = new Held.Message(root);
        addAll(List.of(message));
        return message;
    }

    private void sweep() {
        listed.removeIf(entry -> !entry.isHeld());
        if (listed.size() > MAX_LISTED) {
            List<Held> oldest = listed.subList(0, listed.size() - MAX_LISTED);
            long now = System.nanoTime();
            oldest.forEach(entry -> forgotten.add(entry.root(), now));
            oldest.clear();
        }
        sweepAt = Math.max(FIRST_SWEEP, 2 * listed.size());
    }

    /** Counts a tree as held until its timeout. That is for a stored tuple, any of whose copies may be acked. */
    synchronized void holdUntilTimeout(long root) {
        searches.forEach(search -> search.see(root));
        forgotten.add(root, System.nanoTime());
    }

    /** Follows a reset of a tree's timeout. */
    synchronized void prolong(long root) {
        long now = System.nanoTime();
        if (forgotten.has(root, now)) {
            forgotten.add(root, now);
        }
    }

    synchronized Search search(long[] suspects) {
        Search search = new Search();
        long now = System.nanoTime();
        for (long root : suspects) {
            search.missing.add(root);
            if (forgotten.has(root, now)) {
                search.see(root);
            }
        }
        Set<Long> asked = Set.copyOf(search.missing);
        listed.stream().filter(entry -> entry.isHeld() && asked.contains(entry.root())).forEach(entry -> {
            search.see(entry.root());
            if (entry instanceof Tree tree && tree.holder != 0) {
                holders.put(tree.holder, now);
            }
        });
        searches.add(search);
        return search;
    }

    /** Returns the tasks at which searches have found a suspect in the last seconds. */
    synchronized List<Integer> recentHolders() {
        long now = System.nanoTime();
        holders.values().removeIf(seen -> now - seen > HOLDER_ECHO);
        return List.copyOf(holders.keySet());
    }

    synchronized int size() {
        return listed.size();
    }
}
