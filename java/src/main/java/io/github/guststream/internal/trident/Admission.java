// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.codec.CodecException;
import io.github.guststream.internal.store.Keys;
import io.github.guststream.internal.store.Store;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks that a stored state fits the submitted topology, before anything is written to it. */
final class Admission {
    private static final Logger LOG = LoggerFactory.getLogger(Admission.class);
    private static final String DROPPING = "dropping";
    /** Deletions wait on the heap until their commit. */
    private static final int DELETIONS_PER_COMMIT = 100_000;

    private Admission() {}

    /** Stores the state's fingerprint. A state that does not fit is emptied if {@code drop} is set, and is otherwise an error. */
    static void admit(String name, Store store, Position position, Fingerprint today, Map<String, Fingerprint> all, boolean drop) {
        if (Metadata.FINGERPRINT.read(name, store, parts -> parts[0]).contains(DROPPING)) {
            empty(store);
        }
        List<Fingerprint> stored = Metadata.FINGERPRINT.read(name, store, Fingerprint::parse);
        String conflict = stored.stream().map(old -> today.conflictWith(old, all)).filter(Objects::nonNull).findFirst().orElseGet(() -> changedClass(store));
        if (conflict != null) {
            if (!drop) {
                throw new TridentStateError(name, conflict, TridentStateError.REVERT);
            }
            LOG.warn("Trident state {} is emptied, because gust.state.on.change is drop and {}", name, conflict);
            store.emptying();
            empty(store);
            stored = List.of();
        }
        position.reload();
        if (!stored.equals(List.of(today))) {
            stored.stream().map(Fingerprint::streams).filter(old -> !old.isEmpty() && Collections.disjoint(old, today.streams())).findFirst()
                    .ifPresent(old -> position.restart("it was fed by the streams " + old + ", and " + today.streams() + " would add their input to it",
                            "To start from zero, submit the topology under another name, or kill it and run gust state rm TOPOLOGY --all-machines."));
            Metadata.FINGERPRINT.write(store, List.of(today.line()));
            store.commit();
        }
    }

    private static String changedClass(Store store) {
        try {
            new Codec(store.get(Keys.classes(0))).checkClasses();
            return null;
        } catch (CodecException e) {
            return e.getMessage();
        }
    }

    /** The mark makes the next worker finish the job if this one dies, so that no topology sees half a state. */
    private static void empty(Store store) {
        Metadata.FINGERPRINT.write(store, List.of(DROPPING));
        long deleted = 0;
        for (Iterator<Map.Entry<byte[], byte[]>> entries = store.entries(); entries.hasNext();) {
            byte[] key = entries.next().getKey();
            if (!Arrays.equals(key, Metadata.FINGERPRINT.key())) {
                store.delete(key);
                if (++deleted % DELETIONS_PER_COMMIT == 0) {
                    store.commit();
                }
            }
        }
        Metadata.FINGERPRINT.write(store, List.of());
    }
}
