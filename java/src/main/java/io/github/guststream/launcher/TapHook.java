// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.storm.Config;
import org.apache.storm.hooks.BaseTaskHook;
import org.apache.storm.hooks.ITaskHook;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.utils.ConfigUtils;
import org.slf4j.LoggerFactory;

/**
 * Makes a task available to {@code gust tap}. It is not meant for topologies' own use.
 *
 * <p>Any hook slows a task down, so this one does not stay. It only replaces the task's list of hooks by one that another thread may change.
 * A tap then adds a hook for as long as it is open.
 */
public final class TapHook extends BaseTaskHook {
    private static Taps taps;

    /** Adds this hook to the configuration as the worker reads it. */
    static void install() {
        ConfigUtils[] previous = new ConfigUtils[1];
        previous[0] = ConfigUtils.setInstance(new ConfigUtils() {
            @Override
            public Map<String, Object> readSupervisorStormConfImpl(Map<String, Object> conf, String topologyId) throws IOException {
                Map<String, Object> read = new HashMap<>(previous[0].readSupervisorStormConfImpl(conf, topologyId));
                List<Object> hooks = new ArrayList<>(List.of(TapHook.class.getName()));
                if (read.get(Config.TOPOLOGY_AUTO_TASK_HOOKS) instanceof Collection) {
                    hooks.addAll((Collection<?>) read.get(Config.TOPOLOGY_AUTO_TASK_HOOKS));
                }
                read.put(Config.TOPOLOGY_AUTO_TASK_HOOKS, hooks);
                return read;
            }
        });
    }

    @Override
    public void prepare(Map<String, Object> conf, TopologyContext context) {
        try {
            hooksField().set(context, new Hooks(context.getHooks()));
            tapsOf(context).add(context);
        } catch (ReflectiveOperationException | IOException | RuntimeException e) {
            LoggerFactory.getLogger(TapHook.class).warn("Task {} cannot be tapped.", context.getThisTaskId(), e);
        }
    }

    private static Field hooksField() throws NoSuchFieldException {
        for (Field field : TopologyContext.class.getDeclaredFields()) {
            if (field.getName().matches("_?hooks") && field.trySetAccessible()) {
                return field;
            }
        }
        throw new NoSuchFieldException("TopologyContext.hooks");
    }

    private static synchronized Taps tapsOf(TopologyContext context) throws IOException {
        if (taps == null) {
            taps = Taps.start(Path.of(context.getPIDDir()).resolveSibling("gust-taps"));
        }
        return taps;
    }

    /** Leaves out the {@link TapHook}, which Storm adds after it has prepared it. */
    private static final class Hooks extends CopyOnWriteArrayList<ITaskHook> {
        Hooks(Collection<ITaskHook> others) {
            super(others);
        }

        @Override
        public boolean add(ITaskHook hook) {
            return !(hook instanceof TapHook) && super.add(hook);
        }
    }
}
