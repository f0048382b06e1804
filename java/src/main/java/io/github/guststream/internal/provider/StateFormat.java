// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.CodecException;
import io.github.guststream.internal.codec.HashedKeys;
import io.github.guststream.internal.codec.Substitution;
import io.github.guststream.internal.store.Keys;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.storm.state.Serializer;
import org.apache.storm.task.TopologyContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How one state's keys and values become bytes: with gust's codec, or with a pair of serializers. It is not safe for concurrent use. */
public final class StateFormat {
    /** The encoder's name for a state that uses gust's codec. */
    public static final String ENCODER = "gust 1";
    private static final Logger LOG = LoggerFactory.getLogger(StateFormat.class);

    final SharedObjects shared = new SharedObjects();
    private final ByteStore store;
    private final Codec codec;
    /** Both are null if the codec is used. */
    private final Serializer<Object> keys;
    private final Serializer<Object> values;
    private boolean unsavedClasses;

    private StateFormat(ByteStore store, byte[] classes, Function<SharedObjects, Substitution> substitution, Serializer<Object> keys,
            Serializer<Object> values) {
        this.store = store;
        this.codec = new Codec(classes, substitution.apply(shared));
        this.keys = keys;
        this.values = values;
    }

    private StateFormat(ByteStore store, byte[] classes, TopologyContext context, Serializer<Object> keys, Serializer<Object> values) {
        this(store, classes, shared -> new Substitutes(context, shared), keys, values);
    }

    /** Returns the format of a state that holds none of Storm's objects. The caller stores the codec's table of classes. */
    public static StateFormat ofData(ByteStore store, byte[] classes) {
        return new StateFormat(store, classes, shared -> shared, null, null);
    }

    public static StateFormat ofSerializers(CheckpointStore store, TopologyContext context, Serializer<Object> keys, Serializer<Object> values) {
        return new StateFormat(store, null, context, keys, values);
    }

    /** Reads a state's table of classes. If an entry no longer fits its class, it fails, or empties the state if drop is set. */
    public static StateFormat ofCodec(CheckpointStore store, TopologyContext context, boolean drop) {
        StateFormat format = new StateFormat(store, store.readRecord(Keys.classes(0)), context, null, null);
        try {
            format.checkClasses();
            return format;
        } catch (CodecException e) {
            if (!drop || e.problem() != CodecException.Problem.CHANGED_CLASS) {
                throw format.unreadable(e);
            }
            LOG.warn("The {} starts empty, because gust.state.on.change is drop and {}.", store, e.getMessage());
            store.clear();
            return new StateFormat(store, null, context, null, null);
        }
    }

    private void checkClasses() {
        try {
            codec.checkClasses();
        } catch (CodecException e) {
            // The table never shrinks, so the entries of the changed class may all be gone.
            store.entries().forEachRemaining(entry -> {
                if (!isRecord(entry.getKey())) {
                    codec.decode(entry.getKey());
                    codec.decode(entry.getValue());
                }
            });
        }
    }

    boolean usesCodec() {
        return keys == null;
    }

    /** Returns the codec. With serializers, it only serves to take values apart, and nothing that it writes is stored. */
    public Codec codec() {
        return codec;
    }

    boolean isRecord(byte[] key) {
        return usesCodec() && Keys.isRecord(key);
    }

    byte[] encodeKey(Object key) {
        if (!usesCodec()) {
            return keys.serialize(key);
        }
        // No bolt can name the class of List.of or Arrays.asList, and an ArrayList is far shorter and can be rescaled.
        boolean privateList = !(key instanceof String) && key instanceof List<?> && key.getClass().getModule().isNamed()
                && !Modifier.isPublic(key.getClass().getModifiers());
        return encodeAlone(privateList ? new ArrayList<>((List<?>) key) : key);
    }

    /** Encodes an object with all of its parts, even those that are shared. */
    public byte[] encodeAlone(Object object) {
        shared.suspend(true);
        try {
            return encodeValue(object);
        } finally {
            shared.suspend(false);
        }
    }

    /** Refuses a key that could not be found after a restart. */
    void checkKey(Object key) {
        try {
            HashedKeys.check(key);
        } catch (CodecException e) {
            throw new IllegalArgumentException("The " + store + " cannot store an entry, because " + e.getMessage() + ".", e);
        }
    }

    /** Reports whether a record of {@link SharedObjects} has only the id of another one. The encoding of a group is longer. */
    boolean isForward(byte[] record) {
        return record.length < 2 * SharedObjects.ID_LENGTH;
    }

    Object decodeKey(byte[] bytes) {
        return usesCodec() ? decodeValue(bytes) : keys.deserialize(bytes);
    }

    public byte[] encodeValue(Object value) {
        try {
            return usesCodec() ? codec.encode(value) : values.serialize(value);
        } catch (CodecException e) {
            throw unstorable(value, e);
        }
    }

    IllegalArgumentException unstorable(Object value, CodecException e) {
        Object named = value instanceof SharedObjects.Group group ? group.objects().get(0) : value;
        return new IllegalArgumentException("The " + store + " cannot store an instance of " + named.getClass().getName() + ", because " + e.getMessage()
                + ". Keep that part out of the state or in a transient field, or name a serializer in " + ProviderSettings.KEY + ".", e);
    }

    IllegalArgumentException cannotShare(Object part) {
        return new IllegalArgumentException("Several entries of the " + store + " hold the same instance of " + part.getClass().getTypeName()
                + ", and its serializers would restore a copy for each. Give each entry its own, or set copyValues in " + ProviderSettings.KEY
                + " if that object never changes.");
    }

    public Object decodeValue(byte[] bytes) {
        try {
            return usesCodec() ? codec.decode(bytes) : values.deserialize(bytes);
        } catch (CodecException e) {
            throw unreadable(e);
        }
    }

    private IllegalStateException unreadable(CodecException e) {
        return new IllegalStateException("The " + store + " has an entry that cannot be read, because " + e.getMessage()
                + ". Submit the classes that wrote it, or kill the topology and run gust state rm TOPOLOGY --all-machines.", e);
    }

    /** Stores the table of classes if it has grown. This must precede each write of entries to the server. */
    void saveClasses(CheckpointStore records) {
        unsavedClasses |= usesCodec() && codec.classesChanged();
        if (unsavedClasses) {
            records.writeRecord(Keys.classes(0), codec.classes());
            unsavedClasses = false;
        }
    }
}
