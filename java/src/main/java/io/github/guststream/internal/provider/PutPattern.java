// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes a bolt that puts whatever it changes and then drops it. Following all its values until a garbage collection would make it several
 * times slower on a large state, so a value that it has put is followed only during the next few thousand puts.
 *
 * <p>That begins when a collection has found no reference to any of thousands of such values. It ends for good with the first change without a
 * put. A sample of the values is still followed in full, so that a bolt that begins to keep them is noticed.
 */
final class PutPattern {
    static final int RECENT_PUTS = 4096;
    private static final int SAMPLE = 256;
    private static final Logger LOG = LoggerFactory.getLogger(PutPattern.class);

    private final Object state;
    private final ArrayDeque<Followed> recent = new ArrayDeque<>();
    private boolean ruledOut;
    private boolean recognized;

    PutPattern(Object state, boolean followAll) {
        this.state = state;
        ruledOut = followAll;
    }

    /** Records a put, and returns an earlier value that need not be followed any longer, or null. */
    Followed put(Followed followed) {
        if (ruledOut) {
            return null;
        }
        followed.lastUseWasPut = true;
        followed.recentPuts++;
        recent.add(followed);
        if (recent.size() <= RECENT_PUTS) {
            return null;
        }
        Followed oldest = recent.remove();
        oldest.recentPuts--;
        return recognized && oldest.value != null && seemsDropped(oldest) && ThreadLocalRandom.current().nextInt(SAMPLE) != 0 ? oldest : null;
    }

    private static boolean seemsDropped(Followed followed) {
        return followed.lastUseWasPut && followed.recentPuts == 0 && !followed.kept;
    }

    /** Learns from a garbage collection, after which only the reachable ones of these have a value. */
    void collected(List<Followed> tested) {
        List<Followed> evidence = tested.stream().filter(PutPattern::seemsDropped).toList();
        recognized = !ruledOut && evidence.stream().allMatch(followed -> followed.value == null) && (recognized || evidence.size() >= RECENT_PUTS);
        tested.forEach(followed -> followed.kept = followed.value != null);
    }

    void changedWithoutPut(Followed followed) {
        if (recognized && seemsDropped(followed)) {
            LOG.warn("The bolt of the {} has begun to change values after it has put them. Such changes are stored from now on, but earlier"
                    + " ones may have been missed. Set \"followAll\": true in {}.", state, ProviderSettings.KEY);
        }
        ruledOut = true;
        recognized = false;
        recent.clear();
    }
}
