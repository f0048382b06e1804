// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import io.github.guststream.internal.provider.ObjectState;
import io.github.guststream.internal.provider.ProviderSettings;
import io.github.guststream.internal.provider.StateFormat;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.storm.state.KeyValueState;

/** Takes a state with a table of classes through a rollback, a time to live and its emptying. Its argument is the server's socket. */
public final class StoredClasses {
    private static final Definition DEFINITION = new Definition("classes", "alice", "count", 0, 1, 2, StateFormat.ENCODER);

    private final String socket;
    private long now;
    private ServerStore store;
    private KeyValueState<String, Total> state;

    private record Total(long sum) {}

    private StoredClasses(String socket) {
        this.socket = socket;
    }

    public static void main(String[] args) {
        new StoredClasses(args[0]).run();
    }

    private void run() {
        open(0);
        state.put("undone", new Total(0));
        state.prepareCommit(1);
        state.rollback();
        state.put("old", new Total(1));
        state.commit();
        open(100);
        expect(Map.of("old", new Total(1)));
        now += 200_000;
        state.put("new", new Total(2));
        state.commit();
        expect(Map.of("new", new Total(2)));
        open(0); // Removing the time to live deletes all that has expired.
        expect(Map.of("new", new Total(2)));
        state.put("prepared", new Total(3));
        state.prepareCommit(2);
        open(0);
        store.clear();
        state.commit(2);
        open(0);
        expect(Map.of());
    }

    private void open(int ttl) {
        Expiry.Settings expiry = new Expiry.Settings(ttl, 0, () -> now, () -> now);
        store = new ServerStore(new TaskState(socket, DEFINITION, TimeUnit.MINUTES.toNanos(1), false, expiry), DEFINITION);
        state = new ObjectState<>(store, StateFormat.ofCodec(store, null, false), ProviderSettings.of(Map.of(), "count"));
    }

    private void expect(Map<String, Total> want) {
        Map<String, Total> got = new HashMap<>();
        state.forEach(entry -> got.put(entry.getKey(), entry.getValue()));
        if (!got.equals(want)) {
            throw new AssertionError("the state holds " + got + ", want " + want);
        }
    }
}
