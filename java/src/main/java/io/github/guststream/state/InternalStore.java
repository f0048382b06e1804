// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import io.github.guststream.internal.store.Store;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.apache.storm.task.TopologyContext;

/** Gives gust's other packages a {@link Store} on the supervisor's state server. It is not for topologies, and may change in any release. */
public final class InternalStore implements Store {
    private static final EarlyReplay REPLAY = new EarlyReplay();
    /** Each commit in flight has a thread, so that a state whose replica is slow holds up no other. */
    private static final Executor COMMITTERS = Executors.newCachedThreadPool(commits -> {
        Thread thread = new Thread(commits, "gust-commit");
        thread.setDaemon(true);
        return thread;
    });

    private final TaskState state;

    InternalStore(TaskState state) {
        this.state = state;
    }

    /** Opens the state "component/part" of the context's task, whose entries never expire. */
    public static Store open(String part, String encoder, Map<String, Object> conf, TopologyContext context) {
        String socket = System.getenv(KeyValueStateProvider.SOCKET);
        if (socket == null || socket.isEmpty()) {
            throw new IllegalStateException("The state of " + context.getThisComponentId() + " cannot be kept, because this worker's supervisor"
                    + " has no state server. Set gust.state.enabled: true in its storm.yaml.");
        }
        Definition definition = KeyValueStateProvider.definition(part, conf, context, encoder);
        TaskState state = new TaskState(socket, definition, KeyValueStateProvider.patience(conf), false, Expiry.Settings.of(0, 0));
        REPLAY.begin(conf, context);
        return new InternalStore(state);
    }

    /** Has the spouts replay what the previous worker lost, also if this one opens no state. */
    public static void replayEarly(Map<String, Object> conf, TopologyContext context) {
        REPLAY.begin(conf, context);
    }

    /** Reports that a task has received its first tuple from another component, so the rest of the topology has found this worker. */
    public static void inputArrived() {
        REPLAY.inputArrived();
    }

    @Override
    public void emptying() {
        state.emptying();
    }

    @Override
    public void abandoning() {
        state.abandoning();
    }

    @Override
    public byte[] get(byte[] key) {
        return state.get(key);
    }

    @Override
    public void put(byte[] key, byte[] value) {
        state.put(key, value);
    }

    @Override
    public void delete(byte[] key) {
        state.delete(key);
    }

    @Override
    public Iterator<Map.Entry<byte[], byte[]>> entries() {
        Iterator<TaskState.Entry> entries = state.entries();
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return entries.hasNext();
            }

            @Override
            public Map.Entry<byte[], byte[]> next() {
                TaskState.Entry entry = entries.next();
                return Map.entry(entry.key(), entry.value());
            }
        };
    }

    @Override
    public Iterator<Map.Entry<byte[], byte[]>> sortedEntries(byte first, List<byte[]> further) {
        Changes over = state.uncommitted();
        further.forEach(key -> over.put(XxHash64.hash(key), key, new byte[0]));
        return new SortedEntries(state::page, over, first);
    }

    @Override
    public void commit() {
        if (state.hasChanges()) {
            state.commitNow();
        }
    }

    @Override
    public CompletableFuture<Void> commitInBackground() {
        return state.hasChanges() ? CompletableFuture.runAsync(state.beginCommit(), COMMITTERS) : CompletableFuture.completedFuture(null);
    }

    @Override
    public void discard() {
        if (state.hasChanges()) {
            state.rollback();
        }
    }

    @Override
    public void close() {
        state.close();
    }
}
