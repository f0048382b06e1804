// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import io.github.guststream.internal.codec.CodecException;
import io.github.guststream.internal.codec.StableHash;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.storm.generated.GlobalStreamId;
import org.apache.storm.generated.Grouping;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.grouping.CustomStreamGrouping;
import org.apache.storm.task.WorkerTopologyContext;
import org.apache.storm.tuple.Fields;
import org.apache.storm.utils.Utils;

/** Storm's fields grouping with a {@link StableHash}, so that a key reaches the task that has its state in every JVM. It also serves off the fast path. */
public final class StableGrouping implements CustomStreamGrouping {
    /** Nimbus lists the bolts with kept state under this key, so that all workers of a version route alike. */
    private static final String KEY = "gust.state.stable.hash";
    private static final String UNPROVEN_KEY = KEY + ".unproven";
    private static final long serialVersionUID = 1;

    /** The JVM has one worker. */
    private static volatile BiConsumer<String, Class<?>> awaitMove;

    private final String bolt;
    private final List<String> names;
    /** The bolt's entries may be where Storm's hash has sent their keys. */
    private volatile boolean isUnproven;
    private transient int[] positions;
    private transient Integer[] tasks;

    private StableGrouping(String bolt, List<String> names, boolean isUnproven) {
        this.isUnproven = isUnproven;
        this.bolt = bolt;
        this.names = List.copyOf(names);
    }

    /** Changes the worker's own copy of the topology. {@code halt} gets a bolt whose entries must move first, and the class of the grouped value. */
    public static void install(Map<String, Object> conf, StormTopology system, BiConsumer<String, Class<?>> halt) {
        awaitMove = halt;
        Collection<?> listed = conf.get(KEY) instanceof Collection<?> bolts ? bolts : List.of();
        Collection<?> unproven = conf.get(UNPROVEN_KEY) instanceof Collection<?> bolts ? bolts : List.of();
        system.get_bolts().forEach((id, bolt) -> bolt.get_common().get_inputs().replaceAll((source, grouping) ->
                listed.contains(id) && grouping.is_set_fields() && !grouping.get_fields().isEmpty()
                        ? Grouping.custom_serialized(Utils.javaSerialize(new StableGrouping(id, grouping.get_fields(), unproven.contains(id))))
                        : grouping));
    }

    /** Returns null for any other grouping, and runs none of the topology's code. */
    static StableGrouping of(Grouping grouping) {
        boolean isStable = grouping.is_set_custom_serialized()
                && new String(grouping.get_custom_serialized(), StandardCharsets.ISO_8859_1).contains(StableGrouping.class.getName());
        return isStable ? Utils.javaDeserialize(grouping.get_custom_serialized(), StableGrouping.class) : null;
    }

    List<String> names() {
        return names;
    }

    @Override
    public void prepare(WorkerTopologyContext context, GlobalStreamId stream, List<Integer> targets) {
        Fields declared = context.getComponentOutputFields(stream.get_componentId(), stream.get_streamId());
        positions = names.stream().mapToInt(declared::fieldIndex).toArray();
        tasks = targets.stream().sorted().toArray(Integer[]::new);
    }

    @Override
    public List<Integer> chooseTasks(int sender, List<Object> values) {
        int hash = 1;
        for (int i = 0; i < positions.length && tasks.length > 1; i++) {
            hash = Router.hash(hash, standIn(values.get(positions[i])));
        }
        return List.of(tasks[Math.floorMod(hash, tasks.length)]);
    }

    Object standIn(Object value) {
        if (value instanceof String || value instanceof Long || value instanceof Integer) {
            return value;
        }
        Object standIn = stableFormOf(value);
        if (isUnproven && standIn != value && Router.hash(1, standIn) != Router.hash(1, value)) {
            awaitMove.accept(bolt, value instanceof Enum<?> constant ? constant.getDeclaringClass() : value.getClass());
            isUnproven = false;
        }
        return standIn;
    }

    private Object stableFormOf(Object value) {
        try {
            return StableHash.standIn(value);
        } catch (CodecException e) {
            throw new IllegalArgumentException("The input of the bolt " + bolt + " is grouped by " + names + ", and " + e.getMessage()
                    + ". After a restart, its keys would not reach the tasks that have their state. Group by a string or a number that identifies it.", e);
        }
    }
}
