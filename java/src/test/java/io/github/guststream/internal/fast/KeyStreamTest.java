// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that the threads, which share one cipher, never get the same part of its stream. */
class KeyStreamTest {
    private static final int THREADS = 4;
    private static final int IDS = 20_000;

    @Test
    void noIdRepeatsAcrossBuffersAndThreads() throws InterruptedException {
        Set<Long> ids = ConcurrentHashMap.newKeySet();
        Runnable draw = () -> Stream.generate(Tree::randomId).limit(IDS).forEach(ids::add);
        Thread[] threads = Stream.generate(() -> new Thread(draw)).limit(THREADS).toArray(Thread[]::new);
        Stream.of(threads).forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
        assertEquals(THREADS * IDS, ids.size());
    }
}
