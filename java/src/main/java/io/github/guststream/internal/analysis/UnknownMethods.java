// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.stream.Stream;

/**
 * Stands in for a method of the JDK or of a collection that is none of the {@link KnownMethods}. It may call the functions and the application's
 * objects that it gets, now or whenever its result is used, with all that its receiver and its arguments hold. Its result may be or hold any of these
 * and whatever those calls return. It may change its receiver and its arguments, and put the same objects into them.
 */
record UnknownMethods(Heap heap, Callbacks callbacks) {
    /** The receiver is null for a static method. The functions run in a phase of their own if the method starts a thread. */
    void call(Call call, Instance receiver, Phase ofFunctions) {
        Member method = call.method();
        Node given = heap.node().add(receiver);
        Node content = heap.node();
        call.arguments().forEach(argument -> argument.flowTo(given));
        given.each(object -> unpack(call, object, content));
        content.each(object -> unpack(call, object, content));

        Instance made = method.isConstructor() ? receiver : result(call);
        if (made != null) {
            given.flowTo(made.field(Instance.HELD));
            made.whenUsed(phase -> given.flowTo(heap.given(phase)));
            exchange(made, content);
        }
        if (receiver != null && !ReadOnlyMethods.include(method)) {
            change(call, receiver);
            exchange(receiver, content);
            call.arguments().forEach(argument -> argument.flowTo(receiver.field(Instance.TAKEN)));
        }
        for (int i = 0; i < call.arguments().size(); i++) {
            take(call.in(ofFunctions), i, content, made == null ? receiver : made);
            fill(call, i, content);
        }
        if (!heap.classes.isValue(method.type())) {
            Node returned = heap.node();
            content.flowTo(returned);
            if (!method.type().equals(Classes.OBJECT)) {
                given.flowTo(returned);
                given.each(object -> object.field(Instance.FUNCTION).flowTo(returned));
            }
            returned.each(object -> call.result().add(mayReturn(method, object) ? object : null));
        }
    }

    /** A job is not assumed to yield a tuple, a thread, a connection or a function that may hold one, because that would refuse the bolt. */
    private boolean mayReturn(Member method, Instance object) {
        if (heap.classes.role(method.owner()) != Role.THREAD || !method.type().equals(Classes.OBJECT)) {
            return object.is(method.type());
        }
        Stream<Instance> forms = Stream.concat(Stream.of(object), object.targets(Instance.CASTS).stream());
        return !object.isFunction() && forms.allMatch(form -> form.role().refusal == null);
    }

    /** A logger calls the suppliers that it gets, and only prints their results. */
    void callSuppliers(Call call) {
        for (int i = 0; i < call.arguments().size(); i++) {
            String type = call.method().parameters().get(i);
            if (type.endsWith("/Supplier")) {
                call.arguments().get(i).each(supplier -> callbacks.callAll(call, supplier, type, heap.node()));
            }
        }
    }

    private Instance result(Call call) {
        String type = call.method().type();
        if (heap.classes.isValue(type) || type.equals(Classes.OBJECT)) {
            return null;
        }
        Instance made = call.create(type);
        call.result().add(made);
        return made;
    }

    private void change(Call call, Instance receiver) {
        if (call.method().isConstructor()) {
            receiver.initialize(Instance.ELEMENTS, call.phase());
        } else {
            receiver.write(Containers.changes(call.method()) ? Instance.ELEMENTS : Instance.ALTERED, call.phase());
        }
    }

    private void take(Call call, int position, Node content, Instance keeper) {
        Node argument = call.arguments().get(position);
        String type = call.method().parameters().get(position);
        if (type.equals(Classes.OBJECT)) {
            argument.flowTo(content);
        } else if (type.equals(StreamCollectors.TYPE)) {
            StreamCollectors.collect(argument, content, content);
        } else if (!heap.classes.isValue(type)) {
            callbacks.nowAndWhenUsed(call, keeper, later -> argument.each(object -> callbacks.callAll(later, object, type, content)));
            if (callbacks.isOpaque(type)) {
                argument.each(object -> exchange(object, content));
                Instance batch = call.create("java/util/List"); // It may pass several of them on together.
                content.flowTo(batch.elements());
                content.add(batch);
            }
        }
    }

    private void fill(Call call, int position, Node content) {
        if (KnownMethods.fills(call.method(), position, heap.classes)) {
            boolean byName = position == 0 && Containers.changes(call.method()) && call.method().owner().matches("java/util/(Arrays|Collections)");
            call.arguments().get(position).each(target -> {
                target.write(byName ? Instance.ELEMENTS : Instance.ALTERED, call.phase());
                exchange(target, content);
            });
        }
    }

    private void unpack(Call call, Instance object, Node content) {
        object.scanned |= call.scans();
        if (!object.isFunction()) {
            object.keys().flowTo(content);
            object.field(Instance.ELEMENTS).flowTo(content);
        }
        if (object.origin != null && Containers.isContainer(object.type, heap.classes) && !object.type.equals(Classes.OBJECT)) {
            object.elements();
        }
        if (callbacks.iteratesItself(object)) {
            content.add(callbacks.iterated(call, object));
        }
    }

    /** An array of primitives holds no references. */
    private static void exchange(Instance holder, Node content) {
        if (!holder.type.matches("\\[.")) {
            content.flowTo(holder.keys());
            content.flowTo(holder.field(Instance.ELEMENTS));
            holder.keys().flowTo(content);
            holder.field(Instance.ELEMENTS).flowTo(content);
        }
    }
}
