// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.apache.storm.Config;
import org.apache.storm.daemon.nimbus.Nimbus;
import org.apache.storm.generated.InvalidTopologyException;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.metric.StormMetricsRegistry;
import org.apache.storm.scheduler.Cluster;
import org.apache.storm.scheduler.ExecutorDetails;
import org.apache.storm.scheduler.SchedulerAssignment;
import org.apache.storm.scheduler.SchedulerAssignmentImpl;
import org.apache.storm.scheduler.SupervisorDetails;
import org.apache.storm.scheduler.Topologies;
import org.apache.storm.scheduler.TopologyDetails;
import org.apache.storm.scheduler.WorkerSlot;
import org.apache.storm.scheduler.resource.ResourceAwareScheduler;
import org.apache.storm.scheduler.resource.normalization.NormalizedResources;
import org.apache.storm.scheduler.resource.normalization.ResourceMetrics;
import org.apache.storm.shade.net.minidev.json.JSONValue;
import org.apache.storm.utils.ServerUtils;
import org.apache.storm.utils.Utils;

/**
 * Reads one case of the Go package schedulertest from each line of standard input, and lets Storm's ResourceAwareScheduler solve it.
 * It prints one line with the seconds that the scheduler took and, for each topology, its placement, its status and the settings
 * for ackers that Storm's Nimbus would have given it.
 */
public final class ResourceDriver {
    private ResourceDriver() {
    }

    public static void main(String[] args) throws Exception {
        PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        System.setOut(System.err); // Storm logs to standard output.
        Configurator.setAllLevels("", Level.OFF);
        Map<String, Object> defaults = Utils.readDefaultConfig();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            out.println(JSONValue.toJSONString(solve(defaults, map(JSONValue.parse(line)))));
        }
    }

    private static Map<String, Object> solve(Map<String, Object> defaults, Map<String, Object> problem) throws InvalidTopologyException {
        Map<String, Object> conf = Utils.merge(defaults, map(problem.get("conf")));
        Map<String, List<String>> racks = new HashMap<>();
        Map<String, SupervisorDetails> supervisors = readSupervisors(list(problem.get("supervisors")), racks);
        Map<String, TopologyDetails> topologies = new HashMap<>();
        Map<String, SchedulerAssignment> current = new HashMap<>();
        Map<String, Map<String, Object>> answers = new HashMap<>();
        for (Object o : list(problem.get("topologies"))) {
            Map<String, Object> answer = new HashMap<>();
            TopologyDetails topology = readTopology(defaults, map(o), answer);
            topologies.put(topology.getId(), topology);
            answers.put(topology.getId(), answer);
            readCurrent(topology.getId(), list(map(o).get("current")), current);
        }
        StormMetricsRegistry metrics = new StormMetricsRegistry();
        Topologies all = new Topologies(topologies);
        Cluster cluster = new Cluster(new Nimbus.StandaloneINimbus(), new ResourceMetrics(metrics), supervisors, current, all, conf);
        if (!racks.isEmpty()) {
            cluster.setNetworkTopography(racks);
        }
        ResourceAwareScheduler scheduler = new ResourceAwareScheduler();
        scheduler.prepare(conf, metrics);
        long began = System.nanoTime();
        try {
            scheduler.schedule(all, cluster);
        } finally {
            scheduler.cleanup();
        }
        double seconds = (System.nanoTime() - began) / 1e9;
        answers.forEach((id, answer) -> {
            answer.put("status", cluster.getStatus(id));
            answer.put("placed", lines(cluster.getAssignmentById(id)));
        });
        return Map.of("seconds", seconds, "topologies", answers);
    }

    private static Map<String, SupervisorDetails> readSupervisors(List<Object> all, Map<String, List<String>> racks) {
        // Storm remembers the names of resources for the life of the JVM, so each case starts with its own.
        NormalizedResources.resetResourceNames();
        Set<String> names = new TreeSet<>();
        all.forEach(o -> names.addAll(map(map(o).get("resources")).keySet()));
        names.forEach(name -> new NormalizedResources(Map.of(name, 0.0)));
        Map<String, SupervisorDetails> supervisors = new HashMap<>();
        for (Object o : all) {
            Map<String, Object> s = map(o);
            String id = (String) s.get("id");
            String host = (String) s.get("host");
            Set<Integer> ports = new HashSet<>();
            list(s.get("ports")).forEach(port -> ports.add(number(port)));
            Map<String, Double> resources = new HashMap<>();
            map(s.get("resources")).forEach((name, amount) -> resources.put(name, ((Number) amount).doubleValue()));
            supervisors.put(id, new SupervisorDetails(id, host, null, ports, resources));
            if (s.get("rack") != null) {
                racks.computeIfAbsent((String) s.get("rack"), rack -> new ArrayList<>()).add(host);
            }
        }
        return supervisors;
    }

    private static TopologyDetails readTopology(Map<String, Object> defaults, Map<String, Object> t, Map<String, Object> answer)
            throws InvalidTopologyException {
        String id = (String) t.get("id");
        StormTopology structure = Utils.thriftDeserialize(StormTopology.class, Base64.getDecoder().decode((String) t.get("code")));
        Map<String, Object> conf = Utils.merge(defaults, map(t.get("submitted")));
        conf.put(Config.TOPOLOGY_NAME, id);
        Map<String, Object> added = new HashMap<>();
        Nimbus.setUpAckerExecutorConfigs(id, added, conf, ServerUtils.getEstimatedWorkerCountForRasTopo(conf, structure));
        answer.put("added", added);
        conf.putAll(map(t.get("added")));
        Map<ExecutorDetails, String> executors = new HashMap<>();
        for (Object o : list(t.get("executors"))) {
            Map<String, Object> e = map(o);
            executors.put(new ExecutorDetails(number(e.get("Start")), number(e.get("End"))), (String) e.get("Component"));
        }
        return new TopologyDetails(id, conf, structure, 1, executors, number(t.get("launched")), (String) t.get("owner"));
    }

    private static void readCurrent(String id, List<Object> lines, Map<String, SchedulerAssignment> current) {
        Map<ExecutorDetails, WorkerSlot> kept = new HashMap<>();
        for (Object o : lines) {
            Map<String, Object> l = map(o);
            if (Boolean.TRUE.equals(l.get("a"))) {
                kept.put(new ExecutorDetails(number(l.get("s")), number(l.get("e"))), new WorkerSlot((String) l.get("n"), number(l.get("p"))));
            }
        }
        if (!kept.isEmpty()) {
            current.put(id, new SchedulerAssignmentImpl(id, kept, null, null));
        }
    }

    private static List<Object> lines(SchedulerAssignment assignment) {
        List<Object> lines = new ArrayList<>();
        if (assignment != null) {
            assignment.getExecutorToSlot().forEach((e, slot) ->
                lines.add(Map.of("s", e.getStartTask(), "e", e.getEndTask(), "n", slot.getNodeId(), "p", slot.getPort())));
        }
        return lines;
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Object> map(Object o) {
        return (Map<String, Object>) o;
    }

    @SuppressWarnings("unchecked")
    private static List<Object> list(Object o) {
        return o == null ? List.of() : (List<Object>) o;
    }

    private static int number(Object o) {
        return ((Number) o).intValue();
    }
}
