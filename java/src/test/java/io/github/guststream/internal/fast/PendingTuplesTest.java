// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.storm.executor.TupleInfo;
import org.apache.storm.utils.RotatingMap;
import org.junit.jupiter.api.Test;

class PendingTuplesTest {
    @Test
    void itHoldsAndExpiresWhatStormsMapDoes() {
        RotatingMap<Long, TupleInfo> storms = new RotatingMap<>(2);
        PendingTuples pending = new PendingTuples(new RotatingMap<>(2), new Processed(new Commits(new Waker()), 0, info -> { }, info -> { }));
        Random random = new Random(1);
        List<Long> roots = new ArrayList<>();
        for (int i = 1; i <= 20 * PendingTuples.PLACES; i++) {
            TupleInfo info = new TupleInfo();
            info.setRootId(pending.newRoot());
            roots.add(info.getRootId());
            storms.put(info.getRootId(), info);
            pending.add(info);
            long done = roots.get(Math.max(i - 1 - random.nextInt(2 * PendingTuples.PLACES), 0));
            assertSame(storms.remove(done), pending.take(done));
            if (i % (3 * PendingTuples.PLACES) == 0) {
                assertEquals(storms.rotate(), pending.rotate());
            }
            assertEquals(storms.size(), pending.size());
        }
    }
}
