// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Storage.Form;
import io.github.guststream.internal.codec.PlainData;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides how a map or a set that can be replaced is kept, and what of it leaves the heap. */
final class MapStorage {
    private static final String SCANNED = "; execute scans it, so it stays on the heap while there is room";
    private static final String OPEN = "; the worker decides by their classes which entries leave the heap";

    private final Heap heap;
    private final Classes classes;
    private final Escapes escapes;
    private final StoredTypes storedTypes;
    private final Instance owner;
    private final String name;
    private final ClassInfo.Field field;
    private final Node node;
    /** These two sets hold the keys and the values, with all their parts. */
    private final Set<Instance> keys;
    private final Set<Instance> values;
    /** It describes a collection in the values whose copy may have another order, or is null. */
    private final String unstable;

    MapStorage(Escapes escapes, Instance owner, String name, ClassInfo.Field field) {
        this.escapes = escapes;
        this.owner = owner;
        this.name = name;
        this.field = field;
        heap = escapes.heap;
        classes = heap.classes;
        storedTypes = new StoredTypes(heap);
        node = owner.field(name);
        keys = isDeclaredAsValue(1) ? Set.of()
                : partsOf(node.objects.stream().flatMap(map -> map.targets(escapes.isSet(map) ? Instance.ELEMENTS : Instance.KEYS).stream()).toList());
        values = isSet() ? Set.of() : escapes.parts(node);
        unstable = new Orderings(heap).unstableAmong(values);
    }

    private boolean isSet() {
        return node.objects.stream().allMatch(escapes::isSet);
    }

    private Set<Instance> partsOf(List<Instance> roots) {
        Set<Instance> parts = heap.reach(roots, null, object -> object != escapes.bolt && !escapes.isPlain(object));
        // The arguments of Arrays.asList are in an array, which the compiler fills before the list exists.
        Set<Instance> arguments = parts.stream().flatMap(part -> part.targets(Instance.BASE).stream()).filter(base -> base.type.startsWith("[L"))
                .filter(array -> !array.changedLater).collect(Collectors.toSet());
        parts.removeAll(arguments);
        return parts;
    }

    Finding judge(String path) {
        String obstacle = sharedKeys();
        if (obstacle != null) {
            return Finding.snapshot(path, obstacle);
        }
        Finding finding = judgeValues(path);
        return finding.storage().isByKey() ? finding.with(traits()) : finding;
    }

    /** A restore would make two objects of a key that is stored in two places. That matters if the bolt can tell them apart. */
    private String sharedKeys() {
        Set<Instance> distinct = keys.stream().filter(key -> key.changedLater || hasIdentity(key)).collect(Collectors.toSet());
        if (!distinct.isEmpty()) {
            distinct.removeAll(escapes.constants.unchangedOutside(node));
        }
        String holder = Collections.disjoint(distinct, values) ? escapes.holder(distinct, node, true) : "also in its values";
        return holder == null ? null : "its keys, which the bolt can tell from copies, are " + holder;
    }

    private boolean hasIdentity(Instance object) {
        boolean known = object.type.startsWith("[") || classes.isConcrete(object.type);
        boolean anything = object.origin != null && object.type.equals(Classes.OBJECT);
        if (!known || anything) {
            return false;
        }
        return heap.comparisons.include(object) || Equality.isIdentity(classes, object.type);
    }

    private Finding judgeValues(String path) {
        String type = node.objects.iterator().next().type;
        String what = "it is a plain " + (type.contains("$") ? "concurrent set" : Member.simpleName(type));
        String unlisted = isCompared() ? Finding.COMPARED : unlistedValue();
        if (hasImmutableValues()) {
            what += " of immutable values";
            return unlisted == null ? unshared(path, what, Form.COMPACT_MAP) : pinned(path, what, unlisted, List.of());
        }
        what += " of mutable values";
        Escapes.Sharing sharing = escapes.sharing(owner, name);
        List<String> holders = escapes.holdersOfIdentities(node);
        String pin = escapes.pin(owner, name);
        if (pin == null && !holders.isEmpty()) {
            pin = "a part of them that the bolt compares with == is also held by the field " + holders.get(0);
        }
        if (sharing == null) {
            String reason = unlisted == null ? pin : unlisted;
            return reason == null ? unshared(path, what, Form.TRACKED_MAP) : pinned(path, what, reason, holders);
        } else if (sharing.obstacle() != null) {
            return Finding.snapshot(path, sharing.obstacle());
        } else if (pin != null) {
            return Finding.snapshot(path, "it shares its values with " + sharing.others() + ", and " + pin);
        }
        String end = unlisted == null ? remark() : "; they stay on the heap: " + unlisted;
        Storage shared = new Storage(Form.SHARED_MAP, null, sharing.holders(), sharing.emitted());
        return Finding.selected(path, shared, what + ", which it shares only with " + sharing.others() + end);
    }

    private Finding unshared(String path, String what, Form form) {
        return Finding.selected(path, Storage.of(form), what + " that nothing else refers to" + remark());
    }

    private static Finding pinned(String path, String what, String pin, List<String> holders) {
        return Finding.selected(path, Storage.pinned(pin, holders), what + ", which stay on the heap: " + pin);
    }

    private boolean hasImmutableValues() {
        boolean declaredPlain = field.mentionedTypes().size() == 3 && isDeclaredAsValue(2);
        boolean onlyEnums = node.objects.stream().flatMap(map -> map.targets(Instance.ELEMENTS).stream())
                .allMatch(value -> value.is("java/lang/Enum"));
        return onlyEnums || declaredPlain || isSet();
    }

    /** The analysis does not follow immutable classes such as URI, so it knows them only from declarations. */
    private Stream<String> typesOf(Set<Instance> parts, Stream<String> declared) {
        Stream<String> ofFields = parts.stream().filter(part -> !escapes.isPlain(part)).flatMap(part -> classes.fields(part.type).stream())
                .flatMap(inner -> inner.mentionedTypes().stream());
        return Stream.concat(parts.stream().map(part -> part.type), Stream.concat(declared, ofFields).filter(classes::isValue));
    }

    private String unlistedValue() {
        String what = typesOf(values, field.mentionedTypes().stream().skip(2)).filter(type -> classes.role(type) != Role.LOGGER)
                .filter(storedTypes::isUnlisted).findFirst().map(type -> PlainData.describe(type.replace('/', '.'))).orElse(unstable);
        return what == null ? null : "one holds " + what;
    }

    private String remark() {
        return (isScanned() ? SCANNED : "") + remarkOnEntries();
    }

    private boolean isScanned() {
        return Stream.concat(node.objects.stream(), escapes.viewsOf(node.objects)).anyMatch(object -> object.scanned);
    }

    /** Says what stays on the heap because of the keys, or what only the worker can know. */
    private String remarkOnEntries() {
        KeyObstacle obstacle = keyObstacle();
        if (obstacle != null) {
            return "; entries stay on the heap: " + obstacle.reason;
        } else if (callsKeySet()) {
            return "; its keys stay on the heap: it is declared as a ConcurrentHashMap and not as a Map";
        }
        boolean known = keys.isEmpty() && values.stream().allMatch(this::hasKnownClass);
        return known ? "" : OPEN;
    }

    /** Returns null if the byte code shows no obstacle. Like the worker, it names a key's class before its changes. */
    private KeyObstacle keyObstacle() {
        String type = typesOf(keys, field.mentionedTypes().stream().skip(1).limit(1)).filter(this::isNeverFoundByBytes).findFirst().orElse(null);
        if (type != null) {
            return Classes.isJdk(type) ? KeyObstacle.JDK_TYPE : KeyObstacle.EQUALITY;
        }
        return keys.stream().anyMatch(key -> key.changedLater) ? KeyObstacle.CHANGING : null;
    }

    private boolean isDeclaredAsValue(int position) {
        List<String> declared = field.mentionedTypes();
        return declared.size() > position && classes.isValue(declared.get(position)) && !field.signature().contains("[");
    }

    private boolean hasKnownClass(Instance value) {
        boolean created = value.type.startsWith("[") || classes.isConcrete(value.type);
        boolean exact = created && value.origin == null;
        return exact || escapes.isPlain(value) || hasImmutableValues();
    }

    private boolean isNeverFoundByBytes(String type) {
        if (type.equals(Classes.OBJECT) || classes.is(type, "java/util/List")) {
            return false;
        } else if (classes.isValue(type)) {
            return !Member.isPrimitive(type) && !storedTypes.isFoundByBytes(type);
        }
        return Classes.isJdk(type) ? !type.matches("java/(lang|io)/.*") : classes.isConcrete(type) && Equality.of(classes, type) == Equality.OTHER;
    }

    private boolean callsKeySet() {
        return field.member().type().equals(Escapes.CONCURRENT_MAP) && node.objects.stream().flatMap(map -> heap.callsOn(map).stream())
                .anyMatch(method -> method.name().equals("keySet"));
    }

    private boolean isCompared() {
        Stream<String> inParts = Stream.concat(keys.stream(), values.stream()).filter(part -> !escapes.isPlain(part))
                .flatMap(part -> classes.fields(part.type).stream()).flatMap(inner -> inner.mentionedTypes().stream());
        Stream<String> declared = field.mentionedTypes().size() > 1 ? field.mentionedTypes().stream() : Stream.of(Classes.OBJECT);
        return heap.comparisons.includeValuesOf(Stream.concat(declared, inParts).collect(Collectors.toSet()));
    }

    private Traits traits() {
        // The worker follows the identity of mutable values itself.
        Stream<Instance> compared = Stream.concat(keys.stream(), values.stream().filter(escapes::isImmutable)).filter(heap.comparisons::include);
        Stream<String> distinct = Stream.concat(compared, escapes.fixedParts(node).stream().filter(part -> !isInterchangeable(part)))
                .filter(part -> !escapes.isPlain(part)).map(part -> part.type.replace('/', '.'));
        // The finding of a shared map has no pin, so the worker must recognize these collections itself.
        List<String> named = (unstable == null ? distinct : Stream.concat(distinct, PlainData.sortedOrHashedClasses())).toList();
        List<String> changing = values.stream().filter(part -> part.changedLater || part.advanced || part.unseenMethod != null || part.exposedTo != null)
                .map(part -> part.type.startsWith("[") || classes.find(part.type) != null ? part.type : Classes.OBJECT).distinct()
                .map(type -> type.replace('/', '.')).toList();
        return new Traits(Set.of(), List.of(), List.of(), named, changing, List.of())
                .andIf(owner.isAssigned(name, Phase.EXECUTE), Traits.Flag.ASSIGNED)
                .andIf(escapes.isWatched(node), Traits.Flag.SIZE_WATCHED)
                .andIf(hasCompoundEntries(), Traits.Flag.COMPOUND_ENTRIES)
                .andIf(callsKeySet(), Traits.Flag.KEY_SET)
                .andIf(isScanned(), Traits.Flag.SCANNED)
                .andIf(isCompared(), Traits.Flag.COMPARED)
                .andIf(escapes.viewsOf(values).anyMatch(this::hidesItsBase), Traits.Flag.HELD_UNSEEN)
                .andIf(storedTypes.stored(node.objects, List.of(escapes.bolt, owner)).anyMatch(this::isUnnamedTool), Traits.Flag.UNNAMED_TOOLS)
                .andIf(keys.stream().anyMatch(this::mayChange), Traits.Flag.CHANGING_KEYS);
    }

    /** A formatter that no call has returned is a constant of the JDK, which the codec names itself. */
    private boolean isUnnamedTool(Instance object) {
        if (!StoredTypes.needsName(object.type) || object.createdLater) {
            return false;
        }
        boolean created = heap.fresh.contains(object.origin) || object.role() == Role.LOGGER;
        return created && escapes.holder(Set.of(object), node, false) == null;
    }

    private boolean hasCompoundEntries() {
        boolean compoundSet = isSet() && node.objects.stream().flatMap(set -> set.targets(Instance.ELEMENTS).stream())
                .anyMatch(element -> keys.contains(element) && classes.isConcrete(element.type) && !element.type.equals(Classes.OBJECT));
        boolean mutableConstants = !isSet() && escapes.fixedParts(node).stream().anyMatch(part -> !keys.contains(part) && !escapes.isImmutable(part));
        return compoundSet || mutableConstants;
    }

    private boolean isInterchangeable(Instance part) {
        return escapes.isImmutable(part) && !hasIdentity(part);
    }

    /** An entry does not refer to its map, and a range of a set refers only to the map inside the set. */
    private boolean hidesItsBase(Instance view) {
        boolean ofSet = escapes.isSet(view) && view.targets(Instance.BASE).stream().anyMatch(escapes::isSet);
        return ofSet || view.type.equals(Containers.ENTRY);
    }

    private boolean mayChange(Instance key) {
        boolean lent = heap.lenders.containsKey(key.origin) && !key.type.equals(Classes.OBJECT);
        return key.changedLater || key.unseenMethod != null || lent;
    }
}
