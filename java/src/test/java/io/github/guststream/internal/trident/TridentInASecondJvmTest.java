// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.codec.SecondJvm;
import io.github.guststream.internal.store.MemoryStore;
import java.util.List;

/** Keeps the programs' entries in Trident's table, with one batch for each step. */
public class TridentInASecondJvmTest extends SecondJvm {
    @Override
    protected State open(MemoryStore store) {
        Table table = new Table("b-0/trident-state1", store, new Table.Settings(false, 60_000));
        return new State(key -> table.get(List.of(key)), (key, value) -> table.put(List.of(key), value), step -> {
            table.begin(Batch.NONE);
            step.run();
            table.end();
            store.commit();
        });
    }
}
