// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the objects that exist after {@code prepare} outside a field, and that the bolt may put into that field. The worker stores them by names. */
final class Constants {
    /** A field that {@code execute} does not assign, with all that it leads to. */
    private record Source(String name, Node field, Set<Instance> objects, boolean changes) {}

    private final Heap heap;
    private final Classes classes;
    private final Instance bolt;
    private final Map<List<Object>, List<Source>> byOwner = new HashMap<>();

    Constants(Heap heap, Instance bolt) {
        this.heap = heap;
        this.bolt = bolt;
        classes = heap.classes;
    }

    /** Returns the sources of a field. The chain holds the objects from the bolt to its owner. */
    Traits of(String path, List<Instance> chain, Node field) {
        Set<Instance> content = heap.reach(field.objects, null, object -> !chain.contains(object) && !classes.is(object.type, "java/lang/Enum"));
        content.removeIf(object -> object.createdLater);
        List<Source> candidates = new ArrayList<>();
        for (Source source : sources(heap.statics, Traits.STATIC)) {
            if (!source.changes) {
                candidates.add(source);
            } else if (isFinal(source)) {
                // A placeholder seems to change with the objects that replace it. What it holds may depend on other tasks, and gets no names.
                candidates.add(new Source(source.name, source.field, source.field.objects, true));
            }
        }
        String prefix = "";
        for (int i = 0; i < chain.size(); i++) {
            candidates.addAll(sources(chain.get(i), prefix));
            prefix += path.split("\\.")[i] + ".";
        }
        List<Source> found = candidates.stream().filter(source -> source.field != field && Collections.disjoint(source.objects, chain))
                .filter(source -> !Collections.disjoint(source.objects, content)).toList();
        return new Traits(Set.of(), found.stream().map(Source::name).toList(), found.stream().filter(Source::changes).map(Source::name).toList(),
                List.of(), List.of());
    }

    private boolean isFinal(Source ofStatic) {
        int dot = ofStatic.name.lastIndexOf('.');
        ClassInfo.Field declared = classes.field(ofStatic.name.substring(Traits.STATIC.length(), dot).replace('.', '/'), ofStatic.name.substring(dot + 1));
        return declared != null && Modifier.isFinal(declared.access());
    }

    /** Returns the objects of known classes outside the JDK that never change, and that certainly get a name in a field. */
    Set<Instance> fixedOutside(Node field) {
        return unchangedOutside(field).stream().filter(object -> object.origin == null && !object.isFunction())
                .filter(object -> !Classes.isJdk(object.type) && classes.isConcrete(object.type)).collect(Collectors.toSet());
    }

    /** Returns the objects of any class that never change, and that another field has after {@code prepare}. */
    Set<Instance> unchangedOutside(Node field) {
        return Stream.concat(sources(heap.statics, Traits.STATIC).stream(), sources(bolt, "").stream())
                .filter(source -> !source.changes && source.field != field).flatMap(source -> source.objects.stream()).collect(Collectors.toSet());
    }

    private List<Source> sources(Instance owner, String prefix) {
        return byOwner.computeIfAbsent(List.of(owner, prefix), unused -> owner.fields.keySet().stream()
                .filter(name -> !owner.isAssigned(name, Phase.EXECUTE) && !owner.isAssigned(name, Phase.THREAD))
                .map(name -> source(prefix + name.replace('/', '.'), owner.field(name))).toList());
    }

    private Source source(String name, Node field) {
        Set<Instance> objects = heap.reach(field.objects, null, object -> object != bolt && canBeNamed(object));
        return new Source(name, field, objects, objects.stream().anyMatch(this::changes));
    }

    private boolean canBeNamed(Instance object) {
        return classes.role(object.type).refusal == null;
    }

    /** The methods of a tool are not analysed, and a new tool is as good as the old one. */
    private boolean changes(Instance object) {
        boolean unseen = object.unseenMethod != null && classes.role(object.type) == Role.DATA;
        return unseen || object.advanced || Stream.of(Phase.EXECUTE, Phase.THREAD, Phase.INIT_STATE).anyMatch(object::isChanged);
    }
}
