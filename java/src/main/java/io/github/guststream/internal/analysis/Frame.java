// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The variables of a method in one context. */
final class Frame {
    /** Objects are distinguished by the objects that created them, up to this many. */
    static final int MAX_DEPTH = 4;

    /**
     * A static method has the receiver of its caller. Only static methods and the component's own have a call site.
     *
     * @param implicit whether it runs within one of the {@link ImplicitCalls}
     */
    record Context(ClassInfo.Method method, Instance receiver, Object site, Phase phase, boolean implicit) {}

    final Context context;
    final Node result;
    /** How many calls lie between the application's code and this method. */
    final int libraryDepth;

    private final Heap heap;
    private final Map<Variable, Node> variables = new HashMap<>();

    Frame(Heap heap, Context context, int libraryDepth) {
        this.heap = heap;
        this.context = context;
        this.libraryDepth = libraryDepth;
        result = heap.node();
    }

    Node node(Variable variable) {
        List<Variable> definitions = variable.definitions(heap.budget);
        if (definitions.size() == 1) {
            return variables.computeIfAbsent(definitions.get(0), unused -> heap.node());
        }
        Node merged = heap.node();
        definitions.forEach(definition -> node(definition).flowTo(merged));
        return merged;
    }

    /** Identifies an instruction in this context. */
    Object place(Object site) {
        return Arrays.asList(site, context.receiver.depth < MAX_DEPTH ? context.receiver : null, context.site, context.phase);
    }

    Instance create(Object site, String type) {
        Instance object = heap.at(place(site), type);
        object.depth = Math.min(context.receiver.depth + 1, MAX_DEPTH);
        object.createdLater = context.phase != Phase.SETUP;
        return object;
    }
}
