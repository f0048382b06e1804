// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.Serializable;
import java.lang.invoke.MethodType;
import java.lang.invoke.SerializedLambda;
import java.util.List;
import java.util.function.Supplier;

/**
 * The Java serialization streams of one value, for JDK classes and for classes with a serial form of their own.
 *
 * <p>Objects that gust can encode itself are taken back out of a stream and leave a placeholder, so they need not be serializable and keep their
 * identity. They may in turn hold serialized objects while that stream is in the middle of one, so each depth has a stream of its own.
 */
final class SerialStreams {
    private SerialStreams() {}

    /** Stands for the next value of the main encoding. Its name is stored. */
    private static final class Nested implements Serializable {
        private static final long serialVersionUID = 1;
    }

    /** Carries an object to {@code replaceObject} without calling its {@code writeReplace}. It is never written. */
    private record Diverted(Object object) implements Serializable {}

    /** The writing end of one depth. */
    static final class Writer extends ObjectOutputStream {
        private static final MethodType ASSIGN = MethodType.methodType(void.class, Object.class, Object.class);

        final ByteArrayOutputStream bytes;
        private final GraphWriter graph;
        private final SerialWriter parts;
        private boolean atRoot;

        Writer(ByteArrayOutputStream bytes, GraphWriter graph, SerialWriter parts) throws IOException {
            super(bytes);
            this.bytes = bytes;
            this.graph = graph;
            this.parts = parts;
            enableReplaceObject(true);
        }

        /** Writes an object, and takes some of its parts out of the stream as they are. Java would otherwise show only the serial proxy of a part. */
        void writeRoot(Object object, List<Object> diverted) throws IOException {
            diverted.forEach(part -> substitute(part, new Diverted(part)));
            atRoot = true;
            writeObject(object);
            flush();
            diverted.forEach(part -> substitute(part, part));
        }

        private void substitute(Object part, Object substitute) {
            JdkInternals.invoke(JdkInternals.get(this, "subs"), "assign", ASSIGN, part, substitute);
        }

        @Override
        protected Object replaceObject(Object object) {
            boolean root = atRoot;
            atRoot = false;
            if (object instanceof Diverted diverted) {
                parts.takeBackNamed(diverted.object);
                return new Nested();
            }
            if (!root && object != null && parts.takeBack(object)) {
                return new Nested();
            } else if (object instanceof SerializedLambda lambda) {
                parts.addCode(lambda);
            }
            return object;
        }

        @Override
        protected void annotateClass(Class<?> type) throws IOException {
            // Java serialization would silently drop a renamed field, so these classes are in the table too.
            boolean listed = !Layout.isJdk(type) && !type.isInterface() && Layout.of(type).form == Layout.Form.SERIALIZED;
            writeBoolean(listed);
            if (listed) {
                writeLong(graph.idOf(Layout.of(type)));
            }
        }
    }

    /** The reading end of one depth. */
    static final class Reader extends ObjectInputStream {
        private final Codec codec;
        private final Supplier<Object> nested;

        Reader(byte[] bytes, Codec codec, Supplier<Object> nested) throws IOException {
            super(new ByteArrayInputStream(bytes));
            this.codec = codec;
            this.nested = nested;
            enableResolveObject(true);
            // Hash tables announce a few slots for each element. A longer array can only be damage.
            long maxLength = 8L * bytes.length + 1024;
            setObjectInputFilter(seen -> seen.arrayLength() > maxLength ? ObjectInputFilter.Status.REJECTED : ObjectInputFilter.Status.ALLOWED);
        }

        @Override
        protected Class<?> resolveClass(ObjectStreamClass stored) throws IOException {
            if (readBoolean()) {
                return codec.classTable.resolve(readLong()).layout().type;
            }
            try {
                return super.resolveClass(stored);
            } catch (ClassNotFoundException e) {
                return Instances.load(stored.getName());
            }
        }

        @Override
        protected Object resolveObject(Object object) {
            if (object != null) {
                Layout.of(object.getClass()).forgetHash(object);
            }
            return object instanceof Nested ? nested.get() : codec.prepared.comparedValues.canonical(ComparedValues.sharedBox(object));
        }

        /** Lets the stream's later references to an object that it has read mean another object. */
        void supersede(Object decoded, Object successor) {
            if (!JdkInternals.areOpen()) {
                return;
            }
            Object handles = JdkInternals.get(this, "handles");
            Object[] entries = (Object[]) JdkInternals.get(handles, "entries");
            for (int i = (Integer) JdkInternals.get(handles, "size") - 1; i >= 0; i--) {
                if (entries[i] == decoded) {
                    entries[i] = successor;
                    return;
                }
            }
        }
    }
}
