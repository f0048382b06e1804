// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Says what a state holds. Its name does not, because Trident takes the ids of bolts and states from counters.
 *
 * @param aggregation the classes and fields of the operation that updates the state
 * @param streams the sorted names of the streams that feed it
 * @param lineage a hash of the operations between those streams and the state
 */
record Fingerprint(String aggregation, List<String> streams, String lineage) {
    static Fingerprint parse(String[] parts) {
        return new Fingerprint(parts[0],
                Arrays.stream(parts[1].split(",")).filter(s -> !s.isEmpty()).map(s -> URLDecoder.decode(s, StandardCharsets.UTF_8)).toList(), parts[2]);
    }

    String line() {
        return aggregation + "\t" + streams.stream().map(s -> URLEncoder.encode(s, StandardCharsets.UTF_8)).collect(Collectors.joining(",")) + "\t" + lineage;
    }

    /**
     * Returns why this state must not continue a stored one, or null. A change before the aggregation, such as a new filter, is accepted unless
     * another of the topology's states fits the stored one better.
     */
    String conflictWith(Fingerprint stored, Map<String, Fingerprint> all) {
        if (!aggregation.equals(stored.aggregation)) {
            return "the graph has changed: the state was written by " + stored.aggregation + ", and would now be written by " + aggregation;
        }
        return all.entrySet().stream().filter(other -> other.getValue().likeness(stored) > likeness(stored)).findFirst()
                .map(other -> "the graph has changed: its values belong to the aggregation that is now " + other.getKey()).orElse(null);
    }

    private int likeness(Fingerprint other) {
        if (!aggregation.equals(other.aggregation)) {
            return -1;
        }
        return (streams.equals(other.streams) ? 2 : 0) + (lineage.equals(other.lineage) ? 1 : 0);
    }
}
