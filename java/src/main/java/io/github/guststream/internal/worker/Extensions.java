// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.worker;

import io.github.guststream.internal.drain.Drain;
import io.github.guststream.internal.drain.ScatteredState;
import io.github.guststream.internal.drain.Spouts;
import io.github.guststream.internal.fast.CommitWhenIdle;
import io.github.guststream.internal.fast.FastTransport;
import io.github.guststream.internal.fast.StableGrouping;
import io.github.guststream.internal.fields.CheckedSpout;
import io.github.guststream.internal.fields.FieldBolt;
import io.github.guststream.internal.fields.FieldSettings;
import io.github.guststream.internal.fields.Preloading;
import io.github.guststream.internal.kafka.KafkaSpouts;
import io.github.guststream.internal.offsets.KafkaPositions;
import io.github.guststream.internal.storm.Linkage;
import io.github.guststream.internal.trident.TridentBolt;
import java.io.IOException;
import java.io.Serializable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.storm.Constants;
import org.apache.storm.Thrift;
import org.apache.storm.daemon.StormCommon;
import org.apache.storm.generated.Bolt;
import org.apache.storm.generated.ComponentObject;
import org.apache.storm.generated.InvalidTopologyException;
import org.apache.storm.generated.JavaObject;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.spout.ISpout;
import org.apache.storm.task.IBolt;
import org.apache.storm.utils.ConfigUtils;
import org.apache.storm.utils.Utils;

/** Changes the topology and its configuration as the worker reads them. What is stored stays as it was submitted. */
public final class Extensions {
    /** The topology's key. The supervisor sets the system property of that name to false for a release that is too old. */
    private static final String FAST = "gust.worker.java.fast";

    private Extensions() {}

    /** The launcher calls this before the worker's main class. */
    public static void install() {
        Optional<String> missingForDrain = Linkage.missingFor(Drain.class).or(() -> Linkage.missingFor(Spouts.class));
        if (missingForDrain.isEmpty()) {
            Drain.install();
        } else {
            System.err.println("An update may replay some of this worker's tuples, because its Storm lacks " + missingForDrain.get() + ".");
        }
        ConfigUtils.setInstance(new ConfigUtils() {
            @Override
            public Map<String, Object> readSupervisorStormConfImpl(Map<String, Object> conf, String topologyId) throws IOException {
                Map<String, Object> read = CommitWhenIdle.configure(super.readSupervisorStormConfImpl(conf, topologyId));
                if (read.get(FieldSettings.KEY) != null) {
                    Preloading.start();
                }
                boolean isFast = Boolean.TRUE.equals(read.get(FAST)) && !"false".equals(System.getProperty(FAST));
                return isFast ? FastTransport.configure(read) : read;
            }
        });
        StormCommon.setInstance(new StormCommon() {
            @Override
            protected StormTopology systemTopologyImpl(Map<String, Object> conf, StormTopology topology) throws InvalidTopologyException {
                StormTopology system = super.systemTopologyImpl(conf, topology);
                KafkaSpouts.configure(conf, system);
                StableGrouping.install(conf, system, ScatteredState::awaitMove);
                wrap(conf, system, TridentBolt.components(conf, topology));
                KafkaPositions.wrap(conf, system, id -> FieldSettings.of(conf, id) != null);
                if (missingForDrain.isEmpty()) {
                    Spouts.wrap(system);
                }
                return system;
            }
        });
    }

    /** Storm builds the system topology several times, so this has no side effects and runs none of the topology's code. */
    static StormTopology wrap(Map<String, Object> conf, StormTopology system, List<String> trident) {
        boolean hasFields = conf.get(FieldSettings.KEY) != null;
        if (hasFields) {
            require(FieldBolt.class, FieldSettings.KEY);
        }
        if (!trident.isEmpty()) {
            require(TridentBolt.class, "gust.state.trident");
        }
        system.get_bolts().forEach((id, bolt) -> {
            FieldSettings settings = Utils.isSystemId(id) ? null : FieldSettings.of(conf, id);
            if ((hasFields && !id.equals(Constants.SYSTEM_COMPONENT_ID) || trident.contains(id)) && !bolt.get_bolt_object().is_set_shell()) {
                bolt.set_bolt_object(ComponentObject.serialized_java(Utils.javaSerialize(new Extended(bolt, id, settings, trident.contains(id)))));
            }
        });
        system.get_spouts().forEach((id, spout) -> {
            if (hasFields && !id.startsWith("$") && spout.get_spout_object().is_set_serialized_java()) {
                spout.set_spout_object(ComponentObject.serialized_java(Utils.javaSerialize(new Checked(spout.get_spout_object().get_serialized_java()))));
            }
        });
        return system;
    }

    /** A worker that ran without its state would give wrong results. */
    private static void require(Class<?> extension, String key) {
        Linkage.missingFor(extension).ifPresent(missing -> {
            throw new IllegalStateException(key + " does not work on this worker's Storm, which lacks " + missing + ". Use another release of Storm.");
        });
    }

    /** Turns into the spout when its task deserializes it. */
    private record Checked(byte[] serialized) implements Serializable {
        private Object readResolve() {
            return new CheckedSpout((ISpout) Utils.javaDeserialize(serialized, Serializable.class));
        }
    }

    /** Turns into the bolt when its task deserializes it. */
    private record Extended(Bolt component, String id, FieldSettings settings, boolean trident) implements Serializable {
        private Object readResolve() {
            if (trident) {
                return new TridentBolt(component.get_bolt_object().get_serialized_java(), this::withFields);
            }
            Object bolt = Utils.getSetComponentObject(component.get_bolt_object());
            return new ReplayingBolt(withFields((IBolt) (bolt instanceof JavaObject described ? Thrift.instantiateJavaObject(described) : bolt)));
        }

        private IBolt withFields(IBolt bolt) {
            return settings == null ? bolt : FieldBolt.around(bolt, id, settings);
        }
    }
}
