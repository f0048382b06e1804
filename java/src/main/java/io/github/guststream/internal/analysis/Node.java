// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The objects that a variable or a field may refer to. The set only grows, and each listener sees each object once. */
final class Node {
    final Set<Instance> objects = new LinkedHashSet<>(2);

    private final Heap heap;
    private final List<Consumer<Instance>> listeners = new ArrayList<>(1);

    Node(Heap heap) {
        this.heap = heap;
        heap.budget.spend(4);
    }

    /** Ignores null, which stands for a value that is not followed. */
    Node add(Instance object) {
        if (object != null && objects.add(object)) {
            listeners.forEach(listener -> heap.later(() -> listener.accept(object)));
        }
        return this;
    }

    void each(Consumer<Instance> listener) {
        heap.budget.spend(1);
        listeners.add(listener);
        objects.forEach(object -> heap.later(() -> listener.accept(object)));
    }

    void flowTo(Node other) {
        if (other != this) {
            each(other::add);
        }
    }
}
