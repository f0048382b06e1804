// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.policy.IWaitStrategy;
import org.apache.storm.utils.ReflectionUtils;

/** Wraps the bolts' wait strategy, which Storm calls when an executor's queue is empty. Tick tuples would not do, because bolts see them. */
public final class CommitWhenIdle implements IWaitStrategy {
    private static final String WRAPPED = "gust.wrapped." + Config.TOPOLOGY_BOLT_WAIT_STRATEGY;
    private static final ThreadLocal<List<FieldBolt>> TASKS = ThreadLocal.withInitial(ArrayList::new);

    private IWaitStrategy wrapped;

    /** Returns a topology's configuration with this strategy around its own. */
    public static Map<String, Object> configure(Map<String, Object> conf) {
        Map<String, Object> changed = new HashMap<>(conf);
        if (conf.get(FieldSettings.KEY) != null && !CommitWhenIdle.class.getName().equals(conf.get(Config.TOPOLOGY_BOLT_WAIT_STRATEGY))) {
            changed.put(WRAPPED, changed.put(Config.TOPOLOGY_BOLT_WAIT_STRATEGY, CommitWhenIdle.class.getName()));
        }
        return changed;
    }

    /** Returns the tasks with field state that the calling executor runs. */
    static List<FieldBolt> tasks() {
        return TASKS.get();
    }

    @Override
    public void prepare(Map<String, Object> conf, WaitSituation situation) {
        wrapped = ReflectionUtils.newInstance((String) conf.get(WRAPPED));
        wrapped.prepare(conf, situation);
    }

    @Override
    public int idle(int idleCounter) throws InterruptedException {
        return commit() ? 0 : wrapped.idle(idleCounter);
    }

    public IWaitStrategy wrapped() {
        return wrapped;
    }

    /** Does what is due for the calling executor's tasks, and reports whether that has released acks. */
    public static boolean commit() {
        boolean acked = false;
        for (FieldBolt task : tasks()) {
            acked |= task.idle();
        }
        return acked;
    }

    /** Reports whether acks of the calling executor wait for a commit. */
    public static boolean holdsAcks() {
        for (FieldBolt task : tasks()) {
            if (task.holdsAcks()) {
                return true;
            }
        }
        return false;
    }
}
