// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.storm.generated.Bolt;
import org.apache.storm.task.IBolt;
import org.apache.storm.trident.planner.Node;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.trident.util.IndexedEdge;

/** A deserialized bolt, with the nodes and edges of Trident's graph that it contains. */
record Subgraph(IBolt bolt, List<Node> nodes, List<IndexedEdge<?>> edges) {
    /** Deserializes a bolt, and replaces each of Storm's own factories of MemoryMapState, wherever it is. */
    static Subgraph read(byte[] serialized, UnaryOperator<MemoryMapState.Factory> replacement) {
        List<Node> nodes = new ArrayList<>();
        List<IndexedEdge<?>> edges = new ArrayList<>();
        try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(serialized)) {
            {
                enableResolveObject(true);
            }

            @Override
            protected Object resolveObject(Object object) {
                if (object instanceof Node node) {
                    nodes.add(node);
                } else if (object instanceof IndexedEdge<?> edge) {
                    edges.add(edge);
                }
                return object != null && object.getClass() == MemoryMapState.Factory.class ? replacement.apply((MemoryMapState.Factory) object) : object;
            }
        }) {
            return new Subgraph((IBolt) in.readObject(), nodes, edges);
        } catch (IOException | ClassNotFoundException e) {
            throw new IllegalStateException("The bolt cannot be deserialized: " + e, e);
        }
    }

    /** Reports whether a serialized bolt has an object of a class, without running any of the topology's code. */
    static boolean mentions(Bolt bolt, Class<?> type) {
        return bolt.get_bolt_object().is_set_serialized_java()
                && new String(bolt.get_bolt_object().get_serialized_java(), StandardCharsets.ISO_8859_1).contains(type.getName());
    }
}
