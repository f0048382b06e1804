// SPDX-License-Identifier: Apache-2.0

package org.gust.stats;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.apache.storm.cluster.ClusterUtils;
import org.apache.storm.cluster.IStormClusterState;
import org.apache.storm.generated.Bolt;
import org.apache.storm.generated.ClusterWorkerHeartbeat;
import org.apache.storm.generated.ExecutorInfo;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.generated.TopologyPageInfo;
import org.apache.storm.shade.net.minidev.json.JSONValue;
import org.apache.storm.stats.StatsUtil;
import org.apache.storm.thrift.TBase;
import org.apache.storm.thrift.TSerializer;
import org.apache.storm.utils.Utils;

/** Reads a topology with its heartbeats from each line, and prints the pages that StatsUtil makes of it, as Thrift in Base64. */
@SuppressWarnings({"unchecked", "rawtypes"})
public final class StatsDriver {
    private final List<Map<String, Object>> workers;
    private final Map<Integer, String> tasks = new HashMap<>();
    private final Map<List<Long>, List<Object>> nodePorts = new HashMap<>();
    private final Map<List<Long>, List<Object>> hostPorts = new HashMap<>();
    private final Map<String, String> hosts = new HashMap<>();
    private final StormTopology topology = new StormTopology(new HashMap<>(), new HashMap<>(), new HashMap<>());

    private StatsDriver(Map<String, Object> given) {
        for (String component : (List<String>) given.get("Tasks")) {
            tasks.put(tasks.size() + 1, component);
            if (!((List<String>) given.get("Spouts")).contains(component)) {
                topology.put_to_bolts(component, new Bolt());
            }
        }
        workers = (List<Map<String, Object>>) given.get("Workers");
        for (Map<String, Object> w : workers) {
            hosts.put((String) w.get("Node"), (String) w.get("Host"));
            Long port = ((Number) w.get("Port")).longValue();
            for (List<Number> e : (List<List<Number>>) w.get("Executors")) {
                List<Long> id = List.of(e.get(0).longValue(), e.get(1).longValue());
                nodePorts.put(id, List.of(w.get("Node"), port));
                hostPorts.put(id, List.of(w.get("Host"), port));
            }
        }
    }

    /** Made anew for each page, as Nimbus does: StatsUtil deletes from them what it hides. */
    private Map<List<Integer>, Map<String, Object>> beats() {
        Map<List<Integer>, Map<String, Object>> all = new HashMap<>();
        for (Map<String, Object> w : workers) {
            if (w.get("Beat") == null) {
                continue;
            }
            List<ExecutorInfo> assigned = new ArrayList<>();
            for (List<Number> e : (List<List<Number>>) w.get("Executors")) {
                assigned.add(new ExecutorInfo(e.get(0).intValue(), e.get(1).intValue()));
            }
            ClusterWorkerHeartbeat beat = Utils
                .deserialize(Base64.getDecoder().decode((String) w.get("Beat")), ClusterWorkerHeartbeat.class);
            all.putAll(StatsUtil.convertExecutorBeats(ClusterUtils.convertExecutorBeats(assigned, beat)));
        }
        return all;
    }

    private Map<String, Object> pages(String window, boolean sys) throws Exception {
        IStormClusterState noErrors = (IStormClusterState) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {IStormClusterState.class}, (proxy, method, args) -> null);
        TopologyPageInfo page = StatsUtil.aggTopoExecsStats("", nodePorts, tasks, beats(), topology, window, sys, noErrors);
        page.set_workers(StatsUtil.aggWorkerStats(null, null, tasks, beats(), nodePorts, hosts, Map.of(), sys, true, null, null));
        Map<String, String> components = new HashMap<>();
        for (String id : new TreeSet<>(tasks.values())) {
            components.put(id, encode(StatsUtil.aggCompExecsStats(hostPorts, tasks, beats(), window, sys, null, topology, id)));
        }
        Map<String, String> executors = new HashMap<>();
        for (Map.Entry<List<Integer>, Map<String, Object>> e : beats().entrySet()) {
            executors.put(e.getKey().get(0).toString(), encode(StatsUtil.thriftifyExecutorStats((Map) e.getValue().get("stats"))));
        }
        return Map.of("Topology", encode(page), "Components", components, "Executors", executors);
    }

    private static String encode(TBase value) throws Exception {
        return Base64.getEncoder().encodeToString(new TSerializer().serialize(value));
    }

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            Map<String, Object> question = (Map<String, Object>) JSONValue.parseWithException(line);
            Map<String, Object> answer = new StatsDriver(question).pages((String) question.get("Window"), (Boolean) question.get("Sys"));
            System.out.write((JSONValue.toJSONString(answer) + "\n").getBytes(StandardCharsets.UTF_8));
        }
        System.out.flush();
    }
}
