// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.SecondJvm;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.MemoryStore;
import java.util.Arrays;
import org.apache.storm.state.KeyValueState;

/** Keeps the programs' entries in a KeyValueState that often releases its values. */
public class ProviderInASecondJvmTest extends SecondJvm {
    @Override
    protected State open(MemoryStore store) {
        MemoryCheckpoints checkpoints = new MemoryCheckpoints();
        store.entries().forEachRemaining(entry -> {
            if (Arrays.equals(entry.getKey(), Keys.classes(0))) {
                checkpoints.writeRecord(entry.getKey(), entry.getValue());
            } else {
                checkpoints.put(entry.getKey(), entry.getValue());
            }
        });
        checkpoints.commit();
        KeyValueState<Object, Object> state = checkpoints.open("", 12_000);
        return new State(state::get, state::put, step -> {
            step.run();
            state.commit();
            store.replaceBy(checkpoints.entries());
        });
    }
}
