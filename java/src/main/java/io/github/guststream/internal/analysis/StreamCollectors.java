// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.List;

/** Stands in for the collectors of streams. A collector's keys are its input, and its elements are its results. */
final class StreamCollectors {
    static final String TYPE = "java/util/stream/Collector";

    private final Heap heap;
    private final Callbacks callbacks;

    StreamCollectors(Heap heap, Callbacks callbacks) {
        this.heap = heap;
        this.callbacks = callbacks;
    }

    void create(Call call) {
        String name = call.method().name();
        List<String> types = call.method().parameters();
        Instance collector = call.create(TYPE);
        call.result().add(collector);
        Node input = collector.keys();
        Node values = heap.node();
        if (name.matches("counting|joining")) {
            return;
        } else if (name.matches("(summing|averaging).*")) {
            callbacks.apply(call, 0, input, input, values);
            return;
        } else if (name.equals("collectingAndThen")) {
            collect(call.arguments().get(0), input, values);
            callbacks.apply(call, 1, values, values, collector.elements());
            return;
        } else if (name.equals("reducing") && types.size() > 1) {
            reduce(call, input, collector.elements());
            return;
        }
        boolean toMap = name.matches("to.*Map");
        Node keys = toMap || name.matches("(grouping|partitioning)By.*") ? heap.node() : values;
        for (int i = 0; i < types.size(); i++) {
            if (types.get(i).equals(TYPE)) {
                collect(call.arguments().get(i), input, keys == values ? collector.elements() : values);
            } else if (types.get(i).endsWith("/Supplier")) {
                Node supplied = heap.node();
                callbacks.apply(call, i, input, input, supplied);
                supplied.each(target -> target.write(Instance.ELEMENTS, call.phase()));
                supplied.flowTo(collector.elements());
            } else if (callbacks.function(types.get(i)) != null) {
                callbacks.apply(call, i, toMap && i == 2 ? values : input, values, i == 0 ? keys : values);
            }
        }
        if (keys == values) {
            input.flowTo(values);
        } else if (!toMap && !types.contains(TYPE)) {
            Instance group = call.create("java/util/List");
            input.flowTo(group.elements());
            values.add(group);
        }
        String collection = name.matches("to.*Set") ? "java/util/Set" : "java/util/Collection";
        String ofValues = name.matches("m..By|reducing") ? "java/util/Optional" : collection;
        collector.elements().add(call.create(keys == values ? ofValues : Containers.MAP));
        collector.elements().each(result -> {
            keys.flowTo(result.keys());
            values.flowTo(result.elements());
        });
    }

    /** The arguments are a first result, perhaps a function that maps the input, and one that combines two results. */
    private void reduce(Call call, Node input, Node results) {
        int last = call.arguments().size() - 1;
        call.arguments().get(0).flowTo(results);
        if (last == 1) {
            input.flowTo(results);
        } else {
            callbacks.apply(call, 1, input, input, results);
        }
        callbacks.apply(call, last, results, results, results);
    }

    static void collect(Node collectors, Node input, Node results) {
        collectors.each(collector -> {
            input.flowTo(collector.keys());
            collector.elements().flowTo(results);
            if (collector.origin != null) {
                collector.elements().each(result -> input.flowTo(result.elements()));
            }
        });
    }
}
