// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.storm.Config;
import org.apache.storm.DaemonConfig;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.metric.StormMetricsRegistry;
import org.apache.storm.scheduler.Cluster;
import org.apache.storm.scheduler.ExecutorDetails;
import org.apache.storm.scheduler.IScheduler;
import org.apache.storm.scheduler.SchedulerAssignment;
import org.apache.storm.scheduler.SchedulerAssignmentImpl;
import org.apache.storm.scheduler.SupervisorDetails;
import org.apache.storm.scheduler.Topologies;
import org.apache.storm.scheduler.TopologyDetails;
import org.apache.storm.scheduler.WorkerSlot;
import org.apache.storm.scheduler.multitenant.MultitenantScheduler;
import org.apache.storm.scheduler.resource.normalization.ResourceMetrics;
import org.apache.storm.scheduler.resource.strategies.priority.ISchedulingPriorityStrategy;
import org.apache.storm.scheduler.resource.strategies.scheduling.IStrategy;
import org.apache.storm.utils.Utils;

/**
 * Runs a scheduler. A round refers to the conf and code of each topology by a key. If the host does not know a key, it replies with the
 * missing keys, and Nimbus defines them and repeats the round. Definitions thus cross the pipe once, and a restart needs no other step.
 *
 * <p>The scheduler is not wrapped in Storm's BlacklistScheduler, which measures time in rounds. Nimbus runs a round whenever something
 * changes, and keeps the blacklist itself.
 */
final class SchedulerService implements Service {
    private final Plugin plugin;
    private final IScheduler scheduler;
    private final Map<String, Object> conf;
    private final ResourceMetrics resourceMetrics;
    private final Map<String, Definition> definitions = new HashMap<>();
    /** The status texts of the last round, by topology id. */
    private final Map<String, String> statuses = new HashMap<>();

    /** The first plug-in is the scheduler. The others are strategies, which it creates itself, and which are only checked here. */
    SchedulerService(List<Plugin> plugins, Map<String, Object> conf) throws Refusal {
        for (Plugin strategy : plugins.subList(1, plugins.size())) {
            if (strategy.key.equals(DaemonConfig.RESOURCE_AWARE_SCHEDULER_PRIORITY_STRATEGY)) {
                strategy.load(ISchedulingPriorityStrategy.class);
            } else {
                strategy.load(IStrategy.class);
            }
        }
        this.conf = conf;
        StormMetricsRegistry registry = new StormMetricsRegistry();
        resourceMetrics = new ResourceMetrics(registry);
        plugin = plugins.get(0);
        scheduler = plugin.create(IScheduler.class);
        plugin.run("prepare", () -> scheduler.prepare(conf, registry));
    }

    @Override
    public Object call(String method, Map<String, Object> body) throws Refusal {
        if (method.equals("define")) {
            definitions.put((String) body.get("key"), new Definition(body, conf));
            return null;
        }
        Set<String> keys = new HashSet<>();
        Json.maps(body.get("topologies")).forEach(topology -> keys.add((String) topology.get("key")));
        definitions.keySet().retainAll(keys);
        keys.removeAll(definitions.keySet());
        return keys.isEmpty() ? schedule(body) : Json.object("missing", keys);
    }

    @Override
    public void cleanup() {
        scheduler.cleanup();
    }

    private Object schedule(Map<String, Object> round) throws Refusal {
        Map<String, SupervisorDetails> supervisors = new HashMap<>();
        Set<String> blacklistedHosts = new HashSet<>();
        for (Map<String, Object> s : Json.maps(round.get("supervisors"))) {
            supervisors.put((String) s.get("id"), supervisor(s));
            if (Boolean.TRUE.equals(s.get("blacklisted"))) {
                blacklistedHosts.add((String) s.get("host"));
            }
        }
        Map<String, TopologyDetails> details = new HashMap<>();
        Map<String, SchedulerAssignment> assignments = new HashMap<>();
        for (Map<String, Object> t : Json.maps(round.get("topologies"))) {
            String id = (String) t.get("id");
            details.put(id, topology(t));
            assignments.put(id, assignment(id, Json.maps(t.get("running"))));
        }
        statuses.keySet().retainAll(details.keySet());
        Topologies topologies = new Topologies(details);
        Cluster cluster = new Cluster(new StandInNimbus(), resourceMetrics, supervisors, assignments, topologies, conf);
        cluster.setStatusMap(statuses);
        cluster.setBlacklistedHosts(blacklistedHosts);
        plugin.run("schedule", () -> scheduler.schedule(topologies, cluster));
        statuses.putAll(cluster.getStatusMap());
        Map<String, Object> workers = new HashMap<>();
        cluster.getAssignments().forEach((id, assignment) -> workers.put(id, workersOf(assignment)));
        return Json.object(
            "workers", workers, "statuses", statuses, "isolated_nodes", scheduler instanceof MultitenantScheduler ? scheduler.config() : null);
    }

    private static SupervisorDetails supervisor(Map<String, Object> s) {
        Map<String, Double> resources = new HashMap<>();
        Json.map(s.get("resources")).forEach((name, amount) -> resources.put(name, ((Number) amount).doubleValue()));
        Object meta = s.get("meta") == null ? null : new HashMap<>(Json.map(s.get("meta")));
        return new SupervisorDetails((String) s.get("id"), (String) s.get("host"), meta, Json.<Number>list(s.get("ports")), resources);
    }

    private TopologyDetails topology(Map<String, Object> t) {
        Map<ExecutorDetails, String> components = new HashMap<>();
        Json.map(t.get("executors")).forEach((component, executors) -> executors(executors).forEach(e -> components.put(e, component)));
        Definition definition = definitions.get((String) t.get("key"));
        return new TopologyDetails((String) t.get("id"), new HashMap<>(definition.conf), definition.topology,
            Json.integer(t.get("workers")), components, Json.integer(t.get("launched")), (String) t.get("owner"));
    }

    /** The result has no worker resources, because the constructor of Cluster computes them. */
    private static SchedulerAssignment assignment(String id, List<Map<String, Object>> workers) {
        Map<ExecutorDetails, WorkerSlot> slots = new HashMap<>();
        for (Map<String, Object> worker : workers) {
            WorkerSlot slot = new WorkerSlot((String) worker.get("node"), (Number) worker.get("port"));
            executors(worker.get("executors")).forEach(executor -> slots.put(executor, slot));
        }
        return new SchedulerAssignmentImpl(id, slots, null, null);
    }

    private static List<ExecutorDetails> executors(Object ranges) {
        List<ExecutorDetails> executors = new ArrayList<>();
        for (List<Number> range : Json.<List<Number>>list(ranges)) {
            executors.add(new ExecutorDetails(range.get(0).intValue(), range.get(1).intValue()));
        }
        return executors;
    }

    private static List<Object> workersOf(SchedulerAssignment assignment) {
        Map<WorkerSlot, List<Object>> ranges = new HashMap<>();
        assignment.getExecutorToSlot().forEach((executor, slot) ->
            ranges.computeIfAbsent(slot, key -> new ArrayList<>()).add(Arrays.asList(executor.getStartTask(), executor.getEndTask())));
        List<Object> workers = new ArrayList<>();
        ranges.forEach((slot, executors) -> workers.add(Json.object("node", slot.getNodeId(), "port", slot.getPort(), "executors", executors)));
        return workers;
    }

    /** The conf and the code of a topology. */
    private static final class Definition {
        final Map<String, Object> conf;
        final StormTopology topology;

        Definition(Map<String, Object> body, Map<String, Object> daemonConf) {
            conf = new HashMap<>(daemonConf);
            conf.putAll(Utils.parseJson((String) body.get("conf")));
            // Nimbus has checked this name against the daemon's conf. The one in the topology's conf is the submitter's choice.
            conf.put(Config.TOPOLOGY_SCHEDULER_STRATEGY, body.get("strategy"));
            topology = Utils.thriftDeserialize(StormTopology.class, Base64.getDecoder().decode((String) body.get("topology")));
        }
    }
}
