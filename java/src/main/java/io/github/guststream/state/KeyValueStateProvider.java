// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import io.github.guststream.internal.provider.ProviderSettings;
import io.github.guststream.internal.provider.StateFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.storm.state.State;
import org.apache.storm.state.StateProvider;
import org.apache.storm.task.TopologyContext;

/**
 * Storm's way to gust's keyed state: {@code topology.state.provider: io.github.guststream.state.KeyValueStateProvider} in a topology's conf or in the storm.yaml
 * of the workers. The supervisor tells its workers where the state server is.
 */
public final class KeyValueStateProvider implements StateProvider {
    static final String SOCKET = "GUST_STATE_SOCKET";
    private static final String SHARDS = "gust.state.shards";
    private static final Rejoin REJOIN = new Rejoin(); // one for the worker; Storm makes a provider for each state

    @Override
    public State newState(String namespace, Map<String, Object> conf, TopologyContext context) {
        String socket = System.getenv(SOCKET);
        if (socket == null || socket.isEmpty()) {
            throw new IllegalStateException("state of " + namespace + ": " + SOCKET + " is not set: the supervisor of this worker keeps no state");
        }
        State state = open(socket, namespace, conf, context);
        REJOIN.begin(conf, context);
        return state;
    }

    static <K, V> TableState<K, V> open(String socket, String namespace, Map<String, Object> conf, TopologyContext context) {
        Encoding<Object, Object> encoding = Encoding.of(conf, context);
        Definition definition = definition(namespace, conf, context, encoding.name());
        Expiry.Settings expiry = Expiry.Settings.of(conf, definition.component(), context.getThisComponentId());
        ProviderSettings settings = ProviderSettings.of(conf, definition.component());
        TaskState withCodec = settings.kryo() ? null : tryOpen(socket, definition(namespace, conf, context, StateFormat.ENCODER), conf, expiry);
        TaskState state = withCodec != null ? withCodec : new TaskState(socket, definition, patience(conf), false, expiry);
        try {
            ServerStore store = new ServerStore(state, definition);
            StateFormat format = withCodec != null ? StateFormat.ofCodec(store, context, settings.drop())
                    : StateFormat.ofSerializers(store, context, encoding.keys(), encoding.values());
            WindowStates.opened(namespace, state, context);
            return new TableState<>(store, format, settings, REJOIN);
        } catch (RuntimeException e) {
            state.close();
            throw e;
        }
    }

    /** Opens or creates a state, or returns null if it exists with another encoder. */
    private static TaskState tryOpen(String socket, Definition definition, Map<String, Object> conf, Expiry.Settings expiry) {
        try {
            return new TaskState(socket, definition, patience(conf), false, expiry);
        } catch (StateException e) {
            if (e.reason() != StateException.Reason.OTHER_ENCODER) {
                throw e;
            }
            return null;
        }
    }

    /** How long calls wait for an absent server, in nanoseconds: two thirds of the time after which Storm replays the tuple. */
    static long patience(Map<String, Object> conf) {
        long seconds = conf.get("topology.message.timeout.secs") instanceof Number number ? number.longValue() : 30;
        return TimeUnit.SECONDS.toNanos(seconds) / 3 * 2;
    }

    static Definition definition(String namespace, Map<String, Object> conf, TopologyContext context, String encoder) {
        if (!(conf.get("topology.name") instanceof String topology)) {
            throw new IllegalArgumentException("state of " + namespace + ": the conf has no topology.name");
        }
        String owner = conf.get("topology.submitter.user") instanceof String user ? user : "";
        String component = context.getThisComponentId();
        int task = context.getThisTaskId();
        List<Integer> tasks = context.getComponentTasks(component); // ascending
        int shards = conf.get(SHARDS) instanceof Number number ? number.intValue() : Definition.DEFAULT_SHARDS;
        return new Definition(topology, owner, part(namespace, component, task), tasks.indexOf(task), tasks.size(), shards, encoder);
    }

    /**
     * A bolt's state has the component's name. Further states of the same task, such as a window's, come as "component-task-what" and go by "component/what",
     * which is no component's name.
     */
    private static String part(String namespace, String component, int task) {
        String own = component + "-" + task;
        if (namespace.equals(own)) {
            return component;
        }
        return component + "/" + (namespace.startsWith(own + "-") ? namespace.substring(own.length() + 1) : namespace);
    }
}
