// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.List;
import org.apache.storm.topology.BasicBoltExecutor;
import org.apache.storm.topology.CheckpointTupleForwarder;
import org.apache.storm.topology.StatefulBoltExecutor;
import org.apache.storm.topology.WindowedBoltExecutor;

/** Decides which fields of a bolt are kept. */
final class Selection {
    private Selection() {}

    /** Looks through the executors that Storm's client puts around the user's bolt. */
    static Object userBolt(Object bolt) {
        boolean wrapper = bolt instanceof BasicBoltExecutor || bolt instanceof CheckpointTupleForwarder || bolt instanceof StatefulBoltExecutor<?>;
        return wrapper ? userBolt(new FieldPath(bolt, "bolt").get()) : bolt;
    }

    /** Returns why no field of a bolt can be kept, or null. */
    static String refusal(Object bolt) {
        if (bolt instanceof WindowedBoltExecutor) {
            return "it is a windowed bolt, whose window Storm rebuilds by replaying tuples";
        }
        String name = bolt.getClass().getName();
        if (name.startsWith("org.apache.storm.coordination.") || name.startsWith("org.apache.storm.trident.")) {
            return "it is a batch bolt, whose batches Storm rebuilds by replaying them";
        }
        return null;
    }

    /** Returns the fields to keep. It throws a {@link FieldException} if the bolt or one of the fields is refused. */
    static List<FieldChoice> choose(Object bolt, FieldSettings settings) {
        String refusal = refusal(bolt);
        if (refusal != null) {
            throw new FieldException(String.join(", ", settings.paths()), refusal, "Remove the bolt from " + FieldSettings.KEY + ".");
        }
        return settings.paths().stream().map(path -> new FieldChoice(path, "it is not known whether the bolt shares it")).toList();
    }
}
