// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.trident.planner.Node;
import org.apache.storm.trident.planner.ProcessorNode;
import org.apache.storm.trident.planner.SubtopologyBolt;
import org.apache.storm.trident.planner.TridentProcessor;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.tuple.Fields;
import org.apache.storm.utils.Utils;

/** Trident's whole graph, put together from the parts in the topology's bolts. Each operation is known by the id of its output stream. */
final class Graph {
    private static final String SPOUT = "spout-";
    private static final String TRIDENT = "org.apache.storm.trident.";

    private final Map<String, String> operations = new HashMap<>();
    private final Map<String, Set<String>> parents = new HashMap<>();
    private final Map<String, String> spouts = new HashMap<>();
    private final Map<String, String> states = new HashMap<>();
    /** A factory's serial form holds its random id, and so identifies it across bolts. */
    private final Map<ByteBuffer, Set<String>> statesByFactory = new HashMap<>();

    Graph(StormTopology topology) {
        topology.get_bolts().forEach((id, bolt) -> {
            if (Subgraph.mentions(bolt, SubtopologyBolt.class)) {
                add(id, Subgraph.read(bolt.get_bolt_object().get_serialized_java(), UnaryOperator.identity()));
            } else if (id.startsWith(SPOUT)) {
                bolt.get_common().get_streams().keySet().forEach(stream -> spouts.put(stream, id.substring(SPOUT.length())));
            }
        });
    }

    /** Returns the part of a state's name that follows its component's. */
    static String part(Node node) {
        return "trident-" + node.stateInfo.id;
    }

    /** Returns the fingerprint of each state, by the state's name. */
    Map<String, Fingerprint> fingerprints() {
        Map<String, Fingerprint> all = new TreeMap<>();
        states.forEach((name, stream) -> {
            Set<String> ancestors = new HashSet<>();
            collectAncestors(stream, ancestors);
            String lineage = ancestors.stream().map(operations::get).filter(Objects::nonNull).sorted().collect(Collectors.joining("\n"));
            all.put(name, new Fingerprint(operations.getOrDefault(stream, "queries of a static state"),
                    ancestors.stream().map(spouts::get).filter(Objects::nonNull).sorted().toList(), Integer.toHexString(lineage.hashCode())));
        });
        return all;
    }

    /** Returns the other states that were given the same factory object as this one. */
    List<String> sharingFactoryWith(String name) {
        return statesByFactory.values().stream().filter(names -> names.contains(name)).flatMap(Set::stream).filter(other -> !other.equals(name)).toList();
    }

    private void add(String component, Subgraph part) {
        for (Node node : part.nodes()) {
            if (node instanceof ProcessorNode operation) {
                operations.put(node.streamId, describe(operation.processor).replaceAll("\\s", " "));
            }
            if (node.stateInfo != null) {
                String name = component + "/" + part(node);
                states.put(name, node.streamId);
                if (node.stateInfo.spec.stateFactory instanceof MemoryMapState.Factory factory) {
                    statesByFactory.computeIfAbsent(ByteBuffer.wrap(Utils.javaSerialize(factory)), id -> new TreeSet<>()).add(name);
                }
            }
        }
        part.edges().forEach(edge -> parents.computeIfAbsent(((Node) edge.target).streamId, id -> new HashSet<>()).add(((Node) edge.source).streamId));
    }

    private void collectAncestors(String stream, Set<String> found) {
        if (found.add(stream)) {
            parents.getOrDefault(stream, Set.of()).forEach(parent -> collectAncestors(parent, found));
        }
    }

    /** Names the classes and the tuple fields of an operation. It omits what a new build may change: ids, and the numbers of anonymous classes. */
    private static String describe(Object operation) {
        if (operation instanceof Fields fields) {
            return fields.toList().toString();
        } else if (operation instanceof Object[] chained) {
            return Arrays.stream(chained).map(Graph::describe).collect(Collectors.joining(" "));
        } else if (operation == null || operation.getClass().getClassLoader() == null) {
            return "";
        }
        Class<?> type = operation.getClass();
        if (!type.getName().startsWith(TRIDENT)) {
            return type.getName().replaceAll("\\$\\$Lambda.*|\\$\\d+", "");
        } else if (type.getName().startsWith(TRIDENT + "tuple.")) {
            return "";
        }
        String parts = Arrays.stream(type.getDeclaredFields())
                .filter(field -> !field.isSynthetic() && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
                .sorted(Comparator.comparing(Field::getName)).map(field -> valueOf(field, operation))
                // Trident passes a processor's input fields through a HashSet, so their order means nothing.
                .map(part -> operation instanceof TridentProcessor && part instanceof Fields input ? new TreeSet<>(input.toList()).toString() : describe(part))
                .filter(part -> !part.isEmpty()).collect(Collectors.joining(" "));
        return operation instanceof TridentProcessor ? parts : type.getSimpleName() + (parts.isEmpty() ? "" : "(" + parts + ")");
    }

    private static Object valueOf(Field field, Object owner) {
        try {
            field.setAccessible(true);
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("Storm's field " + field + " cannot be read", e);
        }
    }
}
