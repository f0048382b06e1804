// SPDX-License-Identifier: Apache-2.0

import java.util.Map;
import org.apache.storm.hooks.BaseTaskHook;
import org.apache.storm.metric.api.rpc.AssignableShellMetric;
import org.apache.storm.task.TopologyContext;

/** Registers the metric "played" with each task, because Storm's worker ends if a child reports an unknown one. */
public final class RegisterMetric extends BaseTaskHook {
    @Override
    @SuppressWarnings("deprecation")
    public void prepare(Map<String, Object> conf, TopologyContext context) {
        context.registerMetric("played", new AssignableShellMetric(0), 60);
    }
}
