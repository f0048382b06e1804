// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.io.Input;
import com.esotericsoftware.kryo.io.Output;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.storm.state.KeyValueState;
import org.apache.storm.state.Serializer;

/** A store for tests, with the ways to open a state on it. */
final class MemoryCheckpoints implements CheckpointStore {
    final Map<ByteBuffer, byte[]> records = new HashMap<>();
    boolean expires;
    private Map<ByteBuffer, byte[]> current = new HashMap<>();
    private Map<ByteBuffer, byte[]> prepared;
    private Map<ByteBuffer, byte[]> committed = Map.of();
    private long version;

    /** Storm's set-up of Kryo 3 needs opened JDK packages, and these tests must show that the codec does not. */
    private static final class PlainKryo implements Serializer<Object> {
        private final Kryo kryo = new Kryo();

        PlainKryo() {
            kryo.setRegistrationRequired(false);
        }

        @Override
        public byte[] serialize(Object object) {
            Output out = new Output(64, -1);
            kryo.writeClassAndObject(out, object);
            return out.toBytes();
        }

        @Override
        public Object deserialize(byte[] bytes) {
            return kryo.readClassAndObject(new Input(bytes));
        }
    }

    /** Opens the state as a restarted worker does. */
    <K, V> KeyValueState<K, V> open(String config, long maxFollowedBytes) {
        rollback();
        ProviderSettings settings = ProviderSettings.of(Map.of(ProviderSettings.KEY, config), "count");
        Serializer<Object> kryo = new PlainKryo();
        StateFormat format = settings.kryo() ? StateFormat.ofSerializers(this, null, kryo, kryo) : StateFormat.ofCodec(this, null, false);
        return new ObjectState<>(this, format, settings, maxFollowedBytes);
    }

    <K, V> KeyValueState<K, V> open() {
        return open("", 1 << 20);
    }

    @Override
    public byte[] get(byte[] key) {
        return current.get(ByteBuffer.wrap(key));
    }

    @Override
    public void put(byte[] key, byte[] value) {
        version++;
        current.put(ByteBuffer.wrap(key), value);
    }

    @Override
    public void delete(byte[] key) {
        version++;
        current.remove(ByteBuffer.wrap(key));
    }

    @Override
    public Iterator<Map.Entry<byte[], byte[]>> entries() {
        return Stream.of(records, current).flatMap(map -> map.entrySet().stream()).map(e -> Map.entry(e.getKey().array(), e.getValue())).toList().iterator();
    }

    @Override
    public long version() {
        return version;
    }

    @Override
    public boolean expires() {
        return expires;
    }

    @Override
    public byte[] readRecord(byte[] key) {
        return records.get(ByteBuffer.wrap(key));
    }

    @Override
    public void writeRecord(byte[] key, byte[] value) {
        records.put(ByteBuffer.wrap(key), value);
    }

    @Override
    public void clear() {
        records.clear();
        current.clear();
        commit();
    }

    @Override
    public void prepare(long txid) {
        prepared = new HashMap<>(current);
    }

    @Override
    public void commit(long txid) {
        committed = prepared;
    }

    @Override
    public void commit() {
        committed = new HashMap<>(current);
    }

    @Override
    public void rollback() {
        version++;
        current = new HashMap<>(committed);
    }

    @Override
    public String toString() {
        return "state of count";
    }
}
