// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.storm.metric.api.DataPoint;
import org.apache.storm.metric.api.IClusterMetricsConsumer;

/** Runs the cluster metrics consumers. One that throws does not keep the data points from the others. */
final class MetricsService implements Service {
    private final List<Consumer> consumers = new ArrayList<>();

    MetricsService(List<Plugin> plugins) throws Refusal {
        for (Plugin plugin : plugins) {
            consumers.add(new Consumer(plugin));
        }
    }

    @Override
    public Object call(String method, Map<String, Object> body) throws Refusal {
        Refusal failure = null;
        for (Consumer consumer : consumers) {
            try {
                consumer.publish(body);
            } catch (Refusal e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
        return null;
    }

    @Override
    public void cleanup() {
        for (Consumer consumer : consumers) {
            if (consumer.preparation.isDone()) {
                consumer.instance.cleanup();
            }
        }
    }

    /** Returns the data points of the cluster or of a supervisor. As in Storm, counts are Integers and amounts are Doubles. */
    private static List<DataPoint> dataPoints(Map<String, Object> source) {
        List<DataPoint> points = new ArrayList<>();
        for (Map<String, Object> point : Json.maps(source.get("counts"))) {
            points.add(new DataPoint((String) point.get("name"), Json.integer(point.get("value"))));
        }
        for (Map<String, Object> point : Json.maps(source.get("amounts"))) {
            points.add(new DataPoint((String) point.get("name"), ((Number) point.get("value")).doubleValue()));
        }
        return points;
    }

    private static final class Consumer {
        final Plugin plugin;
        final IClusterMetricsConsumer instance;
        final Preparation preparation;

        Consumer(Plugin plugin) throws Refusal {
            this.plugin = plugin;
            instance = plugin.create(IClusterMetricsConsumer.class);
            preparation = new Preparation(plugin, () -> instance.prepare(plugin.argument));
        }

        void publish(Map<String, Object> body) throws Refusal {
            preparation.ensure();
            long time = ((Number) body.get("time")).longValue();
            plugin.run("handleDataPoints", () -> {
                instance.handleDataPoints(new IClusterMetricsConsumer.ClusterInfo(time), dataPoints(Json.map(body.get("cluster"))));
                for (Map<String, Object> s : Json.maps(body.get("supervisors"))) {
                    instance.handleDataPoints(
                        new IClusterMetricsConsumer.SupervisorInfo((String) s.get("host"), (String) s.get("id"), time), dataPoints(s));
                }
            });
        }
    }
}
