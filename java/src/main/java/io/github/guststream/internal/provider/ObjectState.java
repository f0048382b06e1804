// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import java.util.AbstractMap;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import org.apache.storm.state.InMemoryKeyValueState;

/**
 * A task's state as its bolt sees it. It extends Storm's default state because bolts name that class, and uses nothing of it.
 *
 * <p>Windowed bolts call it from a timer thread too, hence the lock.
 */
public class ObjectState<K, V> extends InMemoryKeyValueState<K, V> {
    private final CheckpointStore store;
    private final StateFormat format;
    private final EqualKeys keys;
    private final FollowedValues followed;
    private final boolean copying;
    private int preparedInterval;
    private int committedInterval;

    public ObjectState(CheckpointStore store, StateFormat format, ProviderSettings settings) {
        this(store, format, settings, Long.MAX_VALUE);
    }

    ObjectState(CheckpointStore store, StateFormat format, ProviderSettings settings, long maxFollowedBytes) {
        this.store = store;
        this.format = format;
        copying = settings.copyValues();
        boolean isLikeRedis = copying && !format.usesCodec();
        keys = new EqualKeys(store, format, settings.customKeys() || isLikeRedis, copying);
        followed = new FollowedValues(store, format, maxFollowedBytes);
    }

    @Override
    public synchronized void put(K key, V value) {
        format.checkKey(key);
        byte[] bytes = keys.resolve(key, true);
        if (copying) {
            store.put(bytes, format.encodeValue(value));
        } else {
            followed.put(bytes, value);
        }
    }

    @Override
    public synchronized V get(K key) {
        return read(keys.resolve(key, false), !copying);
    }

    @Override
    public V get(K key, V defaultValue) {
        V found = get(key);
        return found == null ? defaultValue : found;
    }

    @Override
    public synchronized V delete(K key) {
        byte[] bytes = keys.resolve(key, false);
        V value = read(bytes, false);
        erase(bytes);
        return value;
    }

    @Override
    public synchronized Iterator<Map.Entry<K, V>> iterator() {
        return new EntryIterator();
    }

    @Override
    public synchronized void prepareCommit(long txid) {
        int interval = followed.checkpoint();
        followed.deleteUnusedRecords();
        format.saveClasses(store);
        store.prepare(txid);
        preparedInterval = interval;
    }

    @Override
    public synchronized void commit(long txid) {
        store.commit(txid);
        committedInterval = Math.max(committedInterval, preparedInterval);
    }

    @Override
    public synchronized void commit() {
        int interval = followed.checkpoint();
        followed.deleteUnusedRecords();
        format.saveClasses(store);
        store.commit();
        committedInterval = interval;
    }

    @Override
    public synchronized void rollback() {
        store.rollback();
        preparedInterval = committedInterval;
        keys.afterRollback();
        followed.afterRollback(committedInterval);
    }

    @Override
    public String toString() {
        return store.toString();
    }

    @SuppressWarnings("unchecked")
    private V read(byte[] key, boolean follow) {
        Object value = followed.get(key);
        return value != null ? (V) value : decode(key, store.get(key), follow);
    }

    @SuppressWarnings("unchecked")
    private V decode(byte[] key, byte[] bytes, boolean follow) {
        Object value = bytes == null ? null : format.decodeValue(bytes);
        if (follow) {
            followed.loaded(key, value, bytes);
        }
        return (V) value;
    }

    private synchronized void erase(byte[] key) {
        store.delete(key);
        followed.remove(key);
        keys.afterDelete();
    }

    /** Yields the keys that existed at its creation and still do, with their present values. */
    private final class EntryIterator implements Iterator<Map.Entry<K, V>> {
        private final Iterator<Map.Entry<byte[], byte[]>> entries = store.entries();
        private final long version = store.version();
        private Map.Entry<byte[], byte[]> next;
        private byte[] lastKey;

        @Override
        public boolean hasNext() {
            synchronized (ObjectState.this) {
                while (next == null && entries.hasNext()) {
                    Map.Entry<byte[], byte[]> entry = entries.next();
                    next = format.isRecord(entry.getKey()) || presentValue(entry) == null ? null : entry;
                }
                return next != null;
            }
        }

        private byte[] presentValue(Map.Entry<byte[], byte[]> entry) {
            return store.version() == version ? entry.getValue() : store.get(entry.getKey());
        }

        @Override
        @SuppressWarnings("unchecked")
        public Map.Entry<K, V> next() {
            synchronized (ObjectState.this) {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                Map.Entry<byte[], byte[]> entry = next;
                next = null;
                lastKey = entry.getKey();
                V value = (V) followed.get(lastKey);
                if (value == null) {
                    // An entry that was deleted after hasNext must still be returned.
                    byte[] present = presentValue(entry);
                    value = decode(lastKey, present == null ? entry.getValue() : present, present != null && !copying);
                }
                return new WritableEntry((K) keys.decode(lastKey), value);
            }
        }

        @Override
        public void remove() {
            if (lastKey == null) {
                throw new IllegalStateException("remove must follow a call of next");
            }
            erase(lastKey);
            lastKey = null;
        }
    }

    /** An entry whose setValue writes to the state. */
    private final class WritableEntry extends AbstractMap.SimpleEntry<K, V> {
        WritableEntry(K key, V value) {
            super(key, value);
        }

        @Override
        public V setValue(V value) {
            put(getKey(), value);
            return super.setValue(value);
        }

        // A bolt may store or emit an entry, which must not drag the state along.
        private Object writeReplace() {
            return new AbstractMap.SimpleImmutableEntry<>(this);
        }
    }
}
