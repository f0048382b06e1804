// SPDX-License-Identifier: Apache-2.0

package example;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.storm.generated.InvalidTopologyException;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.metric.StormMetricsRegistry;
import org.apache.storm.metric.api.DataPoint;
import org.apache.storm.metric.api.IClusterMetricsConsumer;
import org.apache.storm.networktopography.DNSToSwitchMapping;
import org.apache.storm.nimbus.ITopologyActionNotifierPlugin;
import org.apache.storm.nimbus.ITopologyValidator;
import org.apache.storm.scheduler.Cluster;
import org.apache.storm.scheduler.IScheduler;
import org.apache.storm.scheduler.SupervisorDetails;
import org.apache.storm.scheduler.Topologies;
import org.apache.storm.scheduler.TopologyDetails;
import org.apache.storm.scheduler.WorkerSlot;
import org.apache.storm.scheduler.resource.SchedulingResult;
import org.apache.storm.scheduler.resource.strategies.scheduling.DefaultResourceAwareStrategy;

/** A user's plug-in of each kind. They record their calls in a file, and misbehave for topologies with names such as "validator-loops". */
public final class Plugins {
    private Plugins() {
    }

    static synchronized void record(String line) {
        System.out.println(line);
        try {
            Files.write(Paths.get(System.getProperty("example.calls")), Collections.singleton(line),
                StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void misbehave(String kind, String name) {
        if (name.startsWith(kind + "-throws")) {
            throw new IllegalStateException("the " + kind + " gives up");
        }
        if (name.startsWith(kind + "-exits")) {
            System.exit(3);
        }
        if (name.startsWith(kind + "-loops")) {
            record(kind + " loops");
            while (true) {
                java.util.concurrent.locks.LockSupport.park();
            }
        }
    }

    /** Puts each topology on the supervisor whose metadata has the name that the topology asks for. */
    public static final class Scheduler implements IScheduler {
        @Override
        public void prepare(Map<String, Object> conf, StormMetricsRegistry registry) {
            record("scheduler prepared with a " + conf.get("nimbus.monitor.freq.secs").getClass().getSimpleName());
        }

        @Override
        public void schedule(Topologies topologies, Cluster cluster) {
            for (TopologyDetails t : topologies.getTopologies()) {
                misbehave("scheduler", t.getName());
                if (cluster.getUnassignedExecutors(t).isEmpty()) {
                    continue;
                }
                if (t.getName().equals("impossible")) {
                    cluster.assign(new WorkerSlot("sup-1", 1), t.getId(), t.getExecutors());
                    continue;
                }
                for (SupervisorDetails s : cluster.getSupervisors().values()) {
                    if (Collections.singletonMap("name", t.getConf().get("example.supervisor")).equals(s.getSchedulerMeta())) {
                        cluster.assign(cluster.getAvailableSlots(s).get(0), t.getId(), cluster.getUnassignedExecutors(t));
                        cluster.setStatus(t.getId(), "placed on " + s.getId());
                    }
                }
            }
        }

        @Override
        public Map<String, Object> config() {
            return Collections.emptyMap();
        }
    }

    /** Refuses one name, and changes the conf and the code of the other topologies. */
    public static final class Validator implements ITopologyValidator {
        @Override
        public void prepare(Map<String, Object> conf) {
        }

        @Override
        public void validate(String name, Map<String, Object> conf, StormTopology topology) throws InvalidTopologyException {
            misbehave("validator", name);
            if (conf.containsKey("example.forbidden")) {
                throw new InvalidTopologyException("example.forbidden is \"verboten\" \u2013 remove it");
            }
            conf.putIfAbsent("example.supervisor", "small");
            topology.get_bolts().get("split").get_common().set_parallelism_hint(3);
        }
    }

    public static final class Notifier implements ITopologyActionNotifierPlugin {
        @Override
        public void prepare(Map<String, Object> conf) {
        }

        @Override
        public void notify(String name, String action) {
            misbehave("notifier", name);
            record("notified " + name + " " + action);
        }

        @Override
        public void cleanup() {
            record("notifier cleaned up");
        }
    }

    public static final class Consumer implements IClusterMetricsConsumer {
        private Object argument;

        @Override
        public void prepare(Object argument) {
            this.argument = argument;
        }

        @Override
        public void handleDataPoints(ClusterInfo info, Collection<DataPoint> points) {
            record("cluster " + argument + " " + points);
        }

        @Override
        public void handleDataPoints(SupervisorInfo info, Collection<DataPoint> points) {
            record("supervisor " + info.getSrcSupervisorId() + " " + info.getSrcSupervisorHost() + " " + points);
        }

        @Override
        public void cleanup() {
        }
    }

    /** Puts the first host into a rack of its own. */
    public static final class Racks implements DNSToSwitchMapping {
        @Override
        public Map<String, String> resolve(List<String> hosts) {
            Map<String, String> racks = new HashMap<>();
            hosts.forEach(host -> racks.put(host, host.equals("127.0.0.1") ? "/small" : "/large"));
            return racks;
        }
    }

    public static final class Strategy extends DefaultResourceAwareStrategy {
        @Override
        public SchedulingResult schedule(Cluster cluster, TopologyDetails topology) {
            misbehave("strategy", topology.getName());
            if (topology.getName().startsWith("strategy-impossible")) {
                String node = cluster.getSupervisors().keySet().iterator().next();
                cluster.assign(new WorkerSlot(node, 1), topology.getId(), topology.getExecutors());
                return SchedulingResult.success();
            }
            record("strategy places " + topology.getName());
            return super.schedule(cluster, topology);
        }
    }
}
