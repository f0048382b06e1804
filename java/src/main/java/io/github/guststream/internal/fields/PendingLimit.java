// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.utils.Utils;

/** Half of one task's share of the tuples that may be pending: those of one spout task, and those of all. Without a limit, neither is ever reached. */
record PendingLimit(long halfShare, long halfShareOfAll) {
    static PendingLimit of(Map<String, Object> conf, TopologyContext context, boolean onFastPath) {
        if (!(conf.get(Config.TOPOLOGY_MAX_SPOUT_PENDING) instanceof Number limit) || limit.longValue() <= 0) {
            return new PendingLimit(Long.MAX_VALUE, Long.MAX_VALUE);
        }
        long half = (limit.longValue() + (onFastPath ? FieldSettings.maxWaiting(conf) : 0)) / 2;
        if (context == null) {
            return new PendingLimit(half, half);
        }
        int tasks = context.getComponentTasks(context.getThisComponentId()).size();
        long spouts = context.getRawTopology().get_spouts().keySet().stream().filter(id -> !Utils.isSystemId(id) && !id.startsWith("$"))
                .mapToLong(id -> context.getComponentTasks(id).size()).sum();
        return new PendingLimit(half / tasks, half * spouts / tasks);
    }
}
