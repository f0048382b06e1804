// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.io.Input;
import com.esotericsoftware.kryo.io.Output;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.storm.serialization.KryoTupleDeserializer;
import org.apache.storm.serialization.KryoTupleSerializer;
import org.apache.storm.serialization.SerializationFactory;
import org.apache.storm.state.Serializer;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.tuple.TupleImpl;
import org.objenesis.strategy.InstantiatorStrategy;
import org.objenesis.strategy.StdInstantiatorStrategy;

/**
 * Reads and writes the bytes of Storm 2's DefaultStateSerializer, with Kryo 3 to 5. That class itself would strand stored states, because Storm
 * 3.1 registers further classes in it, which changes the numbers of others, and refuses unregistered ones. It is not safe for concurrent use.
 */
public final class KryoSerializer<T> implements Serializer<T> {
    private final Map<String, Object> conf;
    private final TopologyContext context;
    private final List<Object> registrations = new ArrayList<>();
    private final Output output = new Output(2048, -1);
    private Kryo kryo;

    /** Registers the given classes and those of the configuration. Without a context, it cannot store tuples. */
    public KryoSerializer(Map<String, Object> conf, TopologyContext context, List<Class<?>> classes) {
        this.conf = conf;
        this.context = context;
        classes.forEach(type -> registrations.add(type.getName()));
        if (conf.get("topology.state.kryo.register") instanceof Collection<?> configured) {
            registrations.addAll(configured);
        }
        registrations.add(Optional.class.getName());
    }

    @Override
    public byte[] serialize(T object) {
        output.setPosition(0);
        kryo().writeClassAndObject(output, object);
        return output.toBytes();
    }

    @Override
    @SuppressWarnings("unchecked")
    public T deserialize(byte[] bytes) {
        return (T) kryo().readClassAndObject(new Input(bytes));
    }

    private Kryo kryo() {
        if (kryo == null) {
            Kryo created = new Kryo();
            created.setRegistrationRequired(false);
            if (context != null) {
                created.register(TupleImpl.class, new Tuples());
            }
            SerializationFactory.register(created, registrations, Map.of(), true);
            Object strategy = created.getInstantiatorStrategy(); // Its class has another name in each major version.
            try {
                strategy.getClass().getMethod("setFallbackInstantiatorStrategy", InstantiatorStrategy.class).invoke(strategy, new StdInstantiatorStrategy());
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("gust cannot use the version of Kryo that this Storm release has", e);
            }
            kryo = created;
        }
        return kryo;
    }

    /** Stores a tuple as workers send it, after its length. */
    private final class Tuples extends com.esotericsoftware.kryo.Serializer<TupleImpl> {
        private final KryoTupleSerializer writer = new KryoTupleSerializer(conf, context);
        private final KryoTupleDeserializer reader = new KryoTupleDeserializer(conf, context);

        @Override
        public void write(Kryo unused, Output out, TupleImpl tuple) {
            byte[] message = writer.serialize(tuple);
            out.writeInt(message.length);
            out.writeBytes(message);
        }

        @Override
        @SuppressWarnings("rawtypes") // Kryo's versions declare different type arguments.
        public TupleImpl read(Kryo unused, Input in, Class type) {
            return reader.deserialize(in.readBytes(in.readInt()));
        }
    }
}
