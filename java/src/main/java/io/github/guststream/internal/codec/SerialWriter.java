// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import io.github.guststream.internal.codec.GraphWriter.Mode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Writes the objects of one graph that Java serializes, and decides which of their parts return from the {@link SerialStreams} to the graph. */
final class SerialWriter {
    private final GraphWriter graph;
    private final Codec codec;
    private final List<SerialStreams.Writer> streams = new ArrayList<>();
    private int depth;
    /** It covers most of the objects that are serialized within the outermost one. */
    private WriteMethods.Image outerImage;
    private long nestedPath;
    /** The class of the innermost object that Java is serializing. */
    private Class<?> streamRoot;
    /** The mutable objects that were left in the streams. It is null if there are none. */
    private Set<Object> inStreams;
    /** What is stored for the method's name in the serial form of each lambda. */
    private final Map<Object, StoredLambda> methodNames = new IdentityHashMap<>(2);

    SerialWriter(GraphWriter graph, Codec codec) {
        this.graph = graph;
        this.codec = codec;
    }

    void write(Object value, long path) {
        long outerPath = nestedPath;
        Class<?> outerRoot = streamRoot;
        nestedPath = path;
        streamRoot = value.getClass();
        WriteMethods.Image image = depth > 0 && outerImage != null && outerImage.has(value) ? null : codec.prepared.writeMethods.before(value);
        outerImage = depth == 0 ? image : outerImage;
        try {
            if (depth == streams.size()) {
                streams.add(new SerialStreams.Writer(new ByteArrayOutputStream(), graph, this));
            }
            // A calendar that is serialized computes its pending fields, which changes the effect of the bolt's next call of set.
            streams.get(depth++).writeRoot(value instanceof Calendar calendar ? calendar.clone() : value, namedParts(value));
        } catch (IOException e) {
            throw new CodecException(CodecException.Problem.UNSUPPORTED, "Java cannot serialize its " + value.getClass().getName() + " (" + e + ")", e);
        }
        codec.prepared.writeMethods.after(image);
        depth--;
        nestedPath = outerPath;
        streamRoot = outerRoot;
    }

    /** Returns the named parts of one of the JDK's holders that may have serial proxies, as dates and immutable lists do. */
    private List<Object> namedParts(Object holder) {
        NamedObjects namedObjects = codec.prepared.namedObjects;
        if (graph.mode == Mode.SURVEY || namedObjects.isEmpty() || !Layout.isJdk(holder.getClass()) || !JdkInternals.areOpen()) {
            return List.of();
        }
        List<Object> named = new ArrayList<>();
        HeldObjects.forEach(holder, part -> {
            if (part != holder && namedObjects.has(part) && mayHaveProxy(part.getClass())) {
                named.add(part);
            }
        });
        return named;
    }

    private static boolean mayHaveProxy(Class<?> type) {
        Layout.Form form = Layout.of(type).form;
        boolean ownForm = form == Layout.Form.SERIALIZED || form == Layout.Form.VALUE;
        return ownForm && !Layout.isScalar(type);
    }

    /** Writes one of the {@link NamedObjects} that a serialized object holds. */
    void takeBackNamed(Object part) {
        graph.write(part, nestedPath);
    }

    /** Lets {@link #takeBack} add the hash of a lambda's code to its serial form. The JDK's serializable lambdas keep their names. */
    void addCode(SerializedLambda form) {
        String owner = form.getImplClass().replace('/', '.');
        if (graph.mode == Mode.SURVEY || !codec.prepared.storesLambdaCode || !JdkInternals.areOpen() || Layout.isJdk(Instances.load(owner))) {
            return;
        }
        String unshared = new String(form.getImplMethodName());
        JdkInternals.setter(SerializedLambda.class, "implMethodName").accept(form, unshared);
        methodNames.put(unshared, graph.listed(new StoredLambda(null, owner, unshared, form.getImplMethodSignature(), null).withCode()));
    }

    boolean hasLeftInStream(Object value) {
        return inStreams != null && inStreams.contains(value);
    }

    /** Puts the streams before the rest of the graph, which an output has. */
    void prependStreams(Output out) {
        byte[] main = out.take();
        out.put(Tag.STREAMS).unsigned(streams.size());
        for (SerialStreams.Writer stream : streams) {
            byte[] bytes = stream.bytes.toByteArray();
            out.unsigned(bytes.length).raw(bytes);
        }
        out.raw(main);
    }

    /**
     * Writes an object that a serialized one holds, unless it is better left in the stream, and reports whether it did. The private parts of a
     * serial form stay there, because they often refer to each other.
     */
    boolean takeBack(Object value) {
        Class<?> type = value.getClass();
        if (methodNames.containsKey(value) || codec.prepared.comparedValues.nameOfScalar(value) != null) {
            takeBackNamed(methodNames.containsKey(value) ? methodNames.get(value) : value);
            return true;
        }
        if (Layout.isScalar(type) || value instanceof Enum<?> || value instanceof IOException) {
            return false; // A stream that fails writes its exception.
        }
        Layout layout = Layout.of(type);
        boolean publicInJdk = Layout.isJdk(type) && Modifier.isPublic(type.getModifiers());
        boolean privatelySerialized = layout.form == Layout.Form.SERIALIZED && !publicInJdk;
        boolean part = type.isArray() || privatelySerialized;
        if (part && !graph.numbers.has(value) && value != codec.prepared.bolt) {
            return codec.prepared.hasBolt() && takeBackPart(value, layout);
        }
        nestedPath = GraphWriter.below(nestedPath, -3);
        graph.write(value, nestedPath);
        return true;
    }

    /** Writes what looks like a private part if it is one of the bolt's own objects. The paths of the others stay those of earlier releases. */
    private boolean takeBackPart(Object part, Layout layout) {
        boolean inHolder = PlainData.isHolder(streamRoot);
        boolean inLambda = streamRoot.isHidden() || streamRoot == SerializedLambda.class;
        boolean isElement = inHolder && !inLambda && layout.type.isArray();
        boolean isOwn = isElement || codec.takesBack(part) || StoredLambda.isRebuilt(part);
        if (isOwn && graph.mode != Mode.SURVEY) {
            graph.write(part, nestedPath);
            return true;
        }
        graph.unlistIf(inHolder && !layout.type.isArray() && !PlainData.isProxyOfListed(layout.type), PlainData.describe(layout.type.getTypeName()));
        if (!layout.immutable && graph.mode != Mode.SURVEY) {
            inStreams = inStreams == null ? Collections.newSetFromMap(new IdentityHashMap<>(2)) : inStreams;
            inStreams.add(part);
        }
        return false;
    }
}
