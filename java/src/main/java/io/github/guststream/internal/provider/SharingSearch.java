// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.CodecException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Encodes the followed values, and makes one of the {@link SharedObjects} of each object that two of them hold. That finds all sharing, because a
 * bolt can put an object into a second value only while it refers to that object, and the first value is then followed.
 */
final class SharingSearch {
    private final StateFormat format;
    private final SharedObjects shared;
    private final Consumer<Followed> onCreation;
    private final Map<Object, Followed> owners;
    /** The records to which each record refers. */
    private final Map<Followed, List<Followed>> references = new LinkedHashMap<>();
    private boolean found;

    SharingSearch(StateFormat format, int values, Consumer<Followed> onCreation) {
        this.format = format;
        this.onCreation = onCreation;
        shared = format.shared;
        owners = new IdentityHashMap<>(values);
    }

    /** Sets {@link Followed#encoded}, and reports whether it has found nothing new. Otherwise those bytes are outdated. */
    boolean run(Collection<Followed> values) {
        for (Followed followed : values) {
            if (!shared.has(followed.value)) {
                owners.putIfAbsent(followed.value, followed);
            }
        }
        values.forEach(this::examine);
        return !found;
    }

    private void examine(Followed followed) {
        List<Object> contested = new ArrayList<>(0);
        followed.encoded = encode(followed, part -> {
            Followed owner = owners.putIfAbsent(part, followed);
            if (owner != null && owner != followed) {
                contested.add(part);
            }
        });
        if (followed.ids != null && !shared.referred.isEmpty()) {
            references.put(followed, List.copyOf(shared.referred));
        }
        if (!contested.isEmpty()) {
            share(contested);
        }
    }

    /** Returns null if the codec fails. The write reports that, unless the state has other serializers. */
    private byte[] encode(Followed followed, Consumer<Object> parts) {
        try {
            return shared.noting(followed, () -> format.codec().encodeParts(followed.value, (part, number) -> parts.accept(part)));
        } catch (CodecException e) {
            if (e.problem() == CodecException.Problem.CHANGED_BY_WRITING) {
                throw format.unstorable(followed.value, e);
            }
            return null;
        }
    }

    /** An object comes before its parts, which need no records of their own unless they are values. */
    private void share(List<Object> contested) {
        if (!format.usesCodec()) {
            contested.stream().filter(format.codec()::canChange).findFirst().ifPresent(part -> {
                throw format.cannotShare(part);
            });
            return;
        }
        Set<Object> inside = Collections.newSetFromMap(new IdentityHashMap<>());
        List<Followed> created = new ArrayList<>();
        contested.stream().filter(part -> owners.get(part).value == part).forEach(value -> created.add(shared.create(value)));
        created.forEach(group -> encode(group, inside::add));
        for (Object part : contested) {
            if (!inside.contains(part) && !shared.has(part)) {
                created.add(shared.create(part));
                encode(created.get(created.size() - 1), inside::add);
            }
        }
        created.forEach(onCreation);
        found |= !created.isEmpty();
    }

    /** Returns the sets of records that refer to each other, by Kosaraju's algorithm. It must follow a run that has found nothing new. */
    List<List<Followed>> cycles() {
        Map<Followed, List<Followed>> reversed = new LinkedHashMap<>();
        references.forEach((from, all) -> all.forEach(to -> reversed.computeIfAbsent(to, unused -> new ArrayList<>()).add(from)));
        Set<Followed> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        List<Followed> finished = new ArrayList<>();
        references.keySet().forEach(start -> finished.addAll(visit(start, references, seen)));
        Collections.reverse(finished);
        seen.clear();
        return finished.stream().map(start -> visit(start, reversed, seen)).filter(cycle -> cycle.size() > 1).toList();
    }

    /** Returns the records that one leads to and that have not been seen, each after its successors. */
    private static List<Followed> visit(Followed start, Map<Followed, List<Followed>> edges, Set<Followed> seen) {
        List<Followed> finished = new ArrayList<>();
        Deque<Map.Entry<Followed, Iterator<Followed>>> path = new ArrayDeque<>();
        for (Followed next = start; next != null || !path.isEmpty();) {
            if (next != null && seen.add(next)) {
                path.push(Map.entry(next, edges.getOrDefault(next, List.of()).iterator()));
            } else if (next == null) {
                finished.add(path.pop().getKey());
            }
            next = !path.isEmpty() && path.peek().getValue().hasNext() ? path.peek().getValue().next() : null;
        }
        return finished;
    }
}
