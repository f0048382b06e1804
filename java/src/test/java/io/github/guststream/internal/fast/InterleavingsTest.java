// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.apache.storm.tuple.MessageId;
import org.junit.jupiter.api.Test;

/** Has Lincheck search the interleavings of the queue, its wake-ups and the tree. It is slow, so {@code gust.interleavings} must give their number. */
@org.junit.jupiter.api.condition.EnabledIfSystemProperty(named = "gust.interleavings", matches = "\\d+")
class InterleavingsTest {
    /** Lincheck would take the 256 rounds of its constructor for a livelock. No scenario changes it. */
    private final Commits commits = new Commits(new Waker());

    private static void check(Runnable scenario) {
        org.jetbrains.lincheck.Lincheck.runConcurrentTest(Integer.getInteger("gust.interleavings"), scenario);
    }

    private static void together(Runnable one, Runnable two, Runnable three) {
        Thread[] threads = {new Thread(one), new Thread(two)};
        threads[0].start();
        threads[1].start();
        three.run();
        try {
            threads[0].join();
            threads[1].join();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void entriesKeepTheirOrderAcrossChunks() {
        check(() -> {
            ChunkQueue queue = new ChunkQueue(8, 2, new Signal(new Waker()));
            List<Object> taken = new ArrayList<>();
            Runnable drain = () -> {
                for (int left = queue.size(); left > 0; left--) {
                    taken.add(queue.take());
                }
            };
            together(() -> List.of("a", "b", "c").forEach(queue::offer), () -> List.of("1", "2").forEach(queue::add), drain);
            drain.run();
            assertTrue(taken.indexOf("1") < taken.indexOf("2") && taken.remove("1") && taken.remove("2"));
            assertEquals(List.of("a", "b", "c"), taken);
        });
    }

    @Test
    void noWakeUpIsLostWhileBatchingEnds() {
        check(() -> wakeUp(true));
    }

    @Test
    void theSearchFindsTheLossIfTheConsumerDoesNotLookAgain() {
        assertThrows(AssertionError.class, () -> check(() -> wakeUp(false)));
    }

    private static void wakeUp(boolean looksAgain) {
        Waker waker = new Waker();
        waker.setBatching(true);
        Signal signal = new Signal(waker);
        ChunkQueue queue = new ChunkQueue(8, 4, signal);
        together(() -> queue.add("a"), () -> waker.setBatching(false), () -> {
            if (queue.size() == 0) {
                signal.willPark();
                if (looksAgain && queue.size() > 0) {
                    signal.resumed();
                }
            }
        });
        assertTrue(signal.isRunning());
    }

    @Test
    void anEmitThatRacesWithTwoAcksEndsTheTreeOnceAndNotEarly() {
        check(() -> {
            RecordingAckers ackers = new RecordingAckers(commits);
            TreeId parent = new TreeId(new Tree(ackers.spout, 7, 0));
            TreeId[] child = new TreeId[1];
            together(() -> parent.ack(ackers), () -> parent.ack(ackers), () -> child[0] = parent.child());
            if (child[0] != null) {
                assertEquals(List.of(), ackers.messages);
                child[0].ack(ackers);
            }
            assertEquals(List.of("spout ACK"), ackers.messages);
        });
    }

    @Test
    void aTreeThatLeavesTwiceIsAnnouncedOnceAndOwesBothEdges() {
        check(() -> {
            RecordingAckers ackers = new RecordingAckers(commits);
            TreeId parent = new TreeId(new Tree(ackers.spout, 7, 0));
            TreeId one = parent.child();
            TreeId two = parent.child();
            MessageId[] left = new MessageId[2];
            together(() -> left[0] = one.leave(ackers), () -> left[1] = two.leave(ackers), () -> parent.ack(ackers));
            assertEquals(List.of("init", "ack"), ackers.messages);
            assertEquals(left[0].getAnchorsToIds().get(7L) ^ left[1].getAnchorsToIds().get(7L), ackers.value);
        });
    }
}
