// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import io.github.guststream.internal.codec.Substitution;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.storm.generated.GlobalStreamId;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.IComponent;
import org.apache.storm.tuple.MessageId;
import org.apache.storm.tuple.TupleImpl;

/** Stores the objects that Storm's providers accept and the codec does not. The names of these records and of their components are stored. */
final class Substitutes implements Substitution {
    private static final ClassValue<Boolean> REPLACED = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            boolean view = type.getModule().isNamed() && Collection.class.isAssignableFrom(type) && !Serializable.class.isAssignableFrom(type);
            return view || type == TupleImpl.class || type == GlobalStreamId.class || IComponent.class.isAssignableFrom(type);
        }
    };

    private final TopologyContext context;
    private final SharedObjects shared;
    private final Map<String, Object> bolts = new HashMap<>();

    private record StoredTuple(String component, int task, String stream, List<Object> values, Map<Long, Long> anchors) {}

    /** The serial form of Storm's generated classes differs between releases. */
    private record StoredStream(String component, String stream) {}

    /** An inner object's reference to its bolt. Storm does not show the bolt to a provider, so it is known only once such an object was put. */
    private record StoredBolt(String type) {}

    Substitutes(TopologyContext context, SharedObjects shared) {
        this.shared = shared;
        this.context = context;
    }

    @Override
    public Object replace(Object object) {
        Object reference = shared.replace(object);
        if (reference != object || !REPLACED.get(object.getClass())) {
            return reference;
        } else if (object instanceof TupleImpl tuple) {
            return new StoredTuple(tuple.getSourceComponent(), tuple.getSourceTask(), tuple.getSourceStreamId(), new ArrayList<>(tuple.getValues()),
                    new HashMap<>(tuple.getMessageId().getAnchorsToIds()));
        } else if (object instanceof GlobalStreamId id) {
            return new StoredStream(id.get_componentId(), id.get_streamId());
        } else if (object instanceof Collection<?> view) {
            return view instanceof Set<?> ? new LinkedHashSet<>(view) : new ArrayList<>(view);
        }
        bolts.put(object.getClass().getName(), object);
        return new StoredBolt(object.getClass().getName());
    }

    @Override
    public Object resolve(Record decoded) {
        if (decoded instanceof StoredTuple tuple) {
            return new TupleImpl(context, tuple.values, tuple.component, tuple.task, tuple.stream, MessageId.makeId(tuple.anchors));
        } else if (decoded instanceof StoredStream id) {
            return new GlobalStreamId(id.component, id.stream);
        }
        return decoded instanceof StoredBolt bolt ? bolts.get(bolt.type) : shared.resolve(decoded);
    }
}
