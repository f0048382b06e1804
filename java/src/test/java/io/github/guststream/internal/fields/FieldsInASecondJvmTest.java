// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.analysis.Traits;
import io.github.guststream.internal.codec.SecondJvm;
import io.github.guststream.internal.store.MemoryStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Keeps the programs' entries in a HashMap of a bolt. */
public class FieldsInASecondJvmTest extends SecondJvm {
    static class Keeper extends Task.Bolt {
        Map<Object, Object> map = new HashMap<>();
    }

    @Override
    protected State open(MemoryStore store) {
        Task task = new Task("map");
        task.store = store;
        task.conf = Map.of("gust.state.fields.version", FieldSettings.LAMBDAS_VERSION);
        task.traits = new Traits(Set.of(), List.of(), List.of(), List.of(), List.of(Object.class.getName()), List.of());
        Keeper bolt = task.start(new Keeper());
        return new State(key -> bolt.map.get(key), (key, value) -> bolt.map.put(key, value), step -> {
            task.execute(step);
            task.now += Long.MAX_VALUE >> 20;
            task.wrapper.idle();
            store.replaceBy(task.store.reopen().entries());
        });
    }
}
