// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Facts that a worker leaves for the other and the later workers of its topology id. A worker may write only errors to the cluster state, so a flag
 * is the last error of a component that cannot exist. That error outlasts the worker, and is removed with the topology.
 */
public final class Flags {
    private static final Logger LOG = LoggerFactory.getLogger(Flags.class);
    private static final String PREFIX = "__gust_flag_";
    private static final Set<String> SET_HERE = ConcurrentHashMap.newKeySet();

    private Flags() {}

    /** Sets a flag, and does not wait for the cluster state. */
    public static void set(String name) {
        if (SET_HERE.add(name)) {
            CompletableFuture.runAsync(() -> Drain.OF_WORKER.reportNotice(PREFIX + name, new Throwable(name, null, false, false) { }))
                    .exceptionally(failure -> {
                        LOG.warn("The other workers do not learn of the flag {}", name, failure);
                        return null;
                    });
        }
    }

    /** Reports whether this worker can read flags, which needs Storm 2.4. */
    static boolean areAvailable() {
        try {
            return Drain.OF_WORKER.knowsTopology();
        } catch (LinkageError e) {
            return false;
        }
    }

    /** Reports whether a flag is known to be set. */
    public static boolean isSet(String name) {
        try {
            return SET_HERE.contains(name) || Drain.OF_WORKER.hasError(PREFIX + name);
        } catch (RuntimeException | LinkageError e) {
            LOG.debug("The flag {} cannot be read", name, e);
            return false;
        }
    }
}
