// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Decides whether the map in a field may be replaced by another object without the bolt noticing. */
final class Escapes {
    private final Heap heap;
    private final Instance bolt;

    Escapes(Heap heap, Instance bolt) {
        this.heap = heap;
        this.bolt = bolt;
    }

    /** Returns why a field needs snapshots, or null. */
    String obstacle(Instance owner, String name) {
        Node field = owner.field(name);
        if (field.objects.isEmpty() || field.objects.stream().anyMatch(object -> !heap.classes.is(object.type, "java/util/Map"))) {
            return "it is not a map";
        }
        for (Instance map : field.objects) {
            if (map.origin != null) {
                return "the map comes from code that may keep a reference to it";
            } else if (!map.type.equals("java/util/HashMap")) {
                return heap.classes.isConcrete(map.type) ? "it is a " + Member.simpleName(map.type) + " and not a plain HashMap" : "it is not a plain HashMap";
            } else if (map.usedByThread) {
                return "another thread uses it";
            }
        }
        if (Stream.of(Phase.EXECUTE, Phase.INIT_STATE, Phase.THREAD).anyMatch(phase -> owner.isAssigned(name, phase))) {
            return "the bolt assigns another map to it after prepare";
        }
        String how = escape(field.objects, field);
        if (how != null) {
            return "the map or a view of it is " + how;
        }
        List<Instance> values = field.objects.stream().flatMap(map -> map.targets(Instance.ELEMENTS).stream()).toList();
        Set<Instance> mutable = heap.reach(values, null, object -> object != bolt && heap.classes.role(object.type) != Role.LOGGER);
        mutable.removeIf(this::isImmutable);
        if (!Collections.disjoint(mutable, field.objects)) {
            return "its values refer to the map";
        }
        how = escape(mutable, field);
        return how == null ? null : "a mutable part of its values is " + how;
    }

    /** Returns how some objects can be reached other than through a field, or null. */
    private String escape(Set<Instance> objects, Node field) {
        for (Instance holder : List.of(bolt, heap.statics)) {
            for (Map.Entry<String, Node> other : holder.fields.entrySet()) {
                if (other.getValue() != field && reaches(other.getValue(), field, objects)) {
                    return "also held by the " + (holder == bolt ? "field " : "static field ") + Member.simpleName(other.getKey());
                }
            }
        }
        // Kryo follows every field of an emitted object, and so would meet the replacement.
        return heap.escapes.keySet().stream().filter(how -> reaches(heap.escapes.get(how), how.equals(Heap.EMITTED) ? null : field, objects))
                .findFirst().orElse(null);
    }

    private boolean reaches(Node from, Node without, Set<Instance> objects) {
        return !objects.isEmpty() && !Collections.disjoint(heap.reach(from.objects, without, object -> object != bolt), objects);
    }

    private boolean isImmutable(Instance object) {
        Classes classes = heap.classes;
        return classes.is(object.type, "java/lang/Enum") || object.type.equals("java/lang/Number") || object.type.equals(Instance.NANO_TIME)
                || classes.isConcrete(object.type) && classes.lineage(object.type).stream().flatMap(c -> c.fields().stream())
                        .allMatch(f -> Modifier.isStatic(f.access()) || Modifier.isFinal(f.access()) && classes.isValue(f.member().type()))
                && !Classes.isJdk(object.type);
    }
}
