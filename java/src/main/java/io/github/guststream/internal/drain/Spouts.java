// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import java.io.Serializable;
import org.apache.storm.Thrift;
import org.apache.storm.generated.ComponentObject;
import org.apache.storm.generated.JavaObject;
import org.apache.storm.generated.ShellComponent;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.spout.CheckpointSpout;
import org.apache.storm.spout.ISpout;
import org.apache.storm.spout.ShellSpout;
import org.apache.storm.utils.Utils;

/** Wraps the spouts of a topology, so that they follow the drain. */
public final class Spouts {
    private Spouts() {}

    /** Changes the worker's own copy of the topology, and runs none of the topology's code. */
    public static void wrap(StormTopology system) {
        system.get_spouts().forEach((id, spout) -> spout.set_spout_object(
                ComponentObject.serialized_java(Utils.javaSerialize(new Wrapped(id, Utils.thriftSerialize(spout.get_spout_object()))))));
    }

    /** Turns into the spout when its task deserializes it. */
    private record Wrapped(String id, byte[] original) implements Serializable {
        private Object readResolve() {
            Object spout = Utils.getSetComponentObject(Utils.thriftDeserialize(ComponentObject.class, original));
            if (spout instanceof JavaObject described) {
                spout = Thrift.instantiateJavaObject(described);
            } else if (spout instanceof ShellComponent shell) {
                spout = new ShellSpout(shell);
            }
            if (PausingSpout.applies(id)) {
                return new PausingSpout((ISpout) spout, Drain.OF_WORKER);
            }
            return spout instanceof CheckpointSpout checkpoints ? new HurriedCheckpoints(checkpoints, Drain.OF_WORKER) : spout;
        }
    }
}
