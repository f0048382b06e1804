// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.storm.daemon.supervisor.AdvancedFSOps;
import org.apache.storm.generated.Bolt;
import org.apache.storm.generated.ComponentCommon;
import org.apache.storm.generated.ComponentObject;
import org.apache.storm.generated.GlobalStreamId;
import org.apache.storm.generated.Grouping;
import org.apache.storm.generated.JavaObject;
import org.apache.storm.generated.ShellComponent;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.grouping.CustomStreamGrouping;
import org.apache.storm.task.WorkerTopologyContext;
import org.apache.storm.utils.ConfigUtils;
import org.apache.storm.utils.Utils;

/** Leads streams within a site through its gateway, so that an event-time window gets them in order. topology/detours.go explains how. */
public final class Detours {
    private static final String KEY = "gust.gateway.detours";

    private Detours() {}

    /** Changes the topology as the worker reads it. It must be installed last, because the others pass on only the configuration. */
    static void install() {
        ConfigUtils[] previous = new ConfigUtils[1];
        previous[0] = ConfigUtils.setInstance(new ConfigUtils() {
            @Override
            public Map<String, Object> readSupervisorStormConfImpl(Map<String, Object> conf, String topologyId) throws IOException {
                return previous[0].readSupervisorStormConfImpl(conf, topologyId);
            }

            @Override
            public StormTopology readSupervisorTopologyImpl(Map<String, Object> conf, String topologyId, AdvancedFSOps ops) throws IOException {
                StormTopology topology = previous[0].readSupervisorTopologyImpl(conf, topologyId, ops);
                for (Object detour : (List<?>) Utils.parseJson((String) super.readSupervisorStormConfImpl(conf, topologyId).get(KEY)).get("detours")) {
                    add(topology, (Map<?, ?>) detour);
                }
                return topology;
            }
        });
    }

    private static void add(StormTopology topology, Map<?, ?> detour) {
        GlobalStreamId stream = new GlobalStreamId((String) detour.get("from"), (String) detour.get("stream"));
        Bolt receiver = topology.get_bolts().get((String) detour.get("to"));
        if (receiver == null || !receiver.get_common().get_inputs().containsKey(stream)) {
            throw new IllegalStateException(KEY + " names an input that the topology does not have: " + detour);
        }
        Grouping none = Grouping.custom_object(new JavaObject(NoTask.class.getName(), new ArrayList<>()));
        Grouping original = receiver.get_common().get_inputs().put(stream, none);
        ComponentCommon common = new ComponentCommon(new HashMap<>(Map.of(stream, original)), new HashMap<>());
        int tasks = ((List<?>) detour.get("tasks")).size();
        common.set_parallelism_hint(tasks);
        common.set_json_conf("{\"topology.tasks\":" + tasks + "}");
        ShellComponent never = new ShellComponent();
        never.set_execution_command("false");
        topology.put_to_bolts((String) detour.get("id"), new Bolt(ComponentObject.shell(never), common));
    }

    /** The grouping that chooses no task. */
    public static final class NoTask implements CustomStreamGrouping {
        private static final long serialVersionUID = 1;

        @Override
        public void prepare(WorkerTopologyContext context, GlobalStreamId stream, List<Integer> targets) {}

        @Override
        public List<Integer> chooseTasks(int task, List<Object> values) {
            return List.of();
        }
    }
}
