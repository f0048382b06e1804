// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.apache.storm.daemon.GrouperFactory;
import org.apache.storm.daemon.StormCommon;
import org.apache.storm.daemon.Task;
import org.apache.storm.executor.Executor;
import org.apache.storm.generated.Grouping;
import org.apache.storm.grouping.CustomStreamGrouping;
import org.apache.storm.grouping.LoadAwareCustomStreamGrouping;
import org.apache.storm.hooks.ITaskHook;
import org.apache.storm.task.WorkerTopologyContext;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.MessageId;
import org.apache.storm.tuple.TupleImpl;
import org.apache.storm.utils.ConfigUtils;
import org.apache.storm.utils.Utils;

/** Chooses the tasks that get an emitted tuple, and counts it. Storm does so itself where hooks or the debug log watch, and for faulty emits. */
final class Router {
    private record Route(String stream, Target[] targets, TaskMetric emitted, TaskMetric transferred) {}

    /** One subscriber. {@code fields} holds the positions of a fields grouping, and is null where Storm's {@code grouper} chooses. */
    private record Target(CustomStreamGrouping grouper, int[] fields, StableGrouping stable, Integer[] tasks) {}

    private final Executor executor;
    private final Task task;
    private final int taskId;
    private final Collection<ITaskHook> hooks;
    private final BooleanSupplier sampler;
    private final Map<String, Route> routes = new HashMap<>();
    private final Route usual;
    private final Random eventSampler;

    Router(Executor executor, Task task) {
        this.executor = executor;
        this.task = task;
        taskId = task.getTaskId();
        hooks = task.getUserContext().getHooks();
        sampler = ConfigUtils.mkStatsSampler(executor.getTopoConf());
        eventSampler = StormCommon.hasEventLoggers(executor.getTopoConf()) ? new Random() : null;
        Map<String, Map<String, Grouping>> groupings = executor.getWorkerTopologyContext().getTargets(task.getComponentId());
        executor.getStreamToComponentToGrouper().forEach((stream, subscribed) -> {
            Map<String, LoadAwareCustomStreamGrouping> groupers = subscribed == null ? Map.of() : subscribed;
            if (!executor.getIsDebug() && !groupers.containsValue(GrouperFactory.DIRECT)) {
                routes.put(stream, new Route(stream, groupers.entrySet().stream()
                        .map(each -> target(stream, each.getKey(), groupings.get(stream).get(each.getKey()), each.getValue())).toArray(Target[]::new),
                        new TaskMetric(executor, task, "__emit-count-" + stream, null), new TaskMetric(executor, task, "__transfer-count-" + stream, null)));
            }
        });
        usual = routes.get(Utils.DEFAULT_STREAM_ID);
    }

    private Target target(String stream, String component, Grouping grouping, CustomStreamGrouping grouper) {
        WorkerTopologyContext context = executor.getWorkerTopologyContext();
        Fields declared = context.getComponentOutputFields(task.getComponentId(), stream);
        StableGrouping stable = StableGrouping.of(grouping);
        List<String> names = stable != null ? stable.names() : grouping.is_set_fields() ? grouping.get_fields() : List.of();
        Integer[] tasks = context.getComponentTasks(component).stream().sorted().toArray(Integer[]::new);
        return new Target(grouper, names.isEmpty() ? null : names.stream().mapToInt(declared::fieldIndex).toArray(), tasks.length > 1 ? stable : null, tasks);
    }

    /** Adds a value to a hash, as {@link Arrays#deepHashCode} does, which Storm's fields grouping uses. The hash of no values is 1. */
    static int hash(int before, Object value) {
        if (value == null || value.getClass().isArray()) {
            return 31 * (before - 1) + Arrays.deepHashCode(new Object[] {value});
        }
        return 31 * before + (value instanceof String text ? text.hashCode() : value.hashCode());
    }

    List<Integer> route(String stream, List<Object> values) {
        Route route = Utils.DEFAULT_STREAM_ID.equals(stream) ? usual : routes.get(stream);
        if (route == null || !hooks.isEmpty()) {
            return task.getOutgoingTasks(stream, values);
        }
        List<Integer> chosen = new ArrayList<>(route.targets.length);
        for (Target target : route.targets) {
            if (target.fields != null) {
                int hash = 1;
                for (int field : target.fields) {
                    hash = hash(hash, target.stable == null ? values.get(field) : target.stable.standIn(values.get(field)));
                }
                chosen.add(target.tasks[Math.floorMod(hash, target.tasks.length)]);
                continue;
            }
            List<Integer> tasks = target.grouper.chooseTasks(taskId, values);
            if (tasks.size() == 1) {
                chosen.add(tasks.get(0));
            } else {
                chosen.addAll(tasks);
            }
        }
        if (sampler.getAsBoolean()) {
            count(route, chosen.size());
        }
        return chosen;
    }

    List<Integer> routeDirect(int target, String stream, List<Object> values) {
        return task.getOutgoingTasks(target, stream, values);
    }

    private void count(Route route, int transferred) {
        executor.getStats().emittedTuple(route.stream);
        executor.getStats().transferredTuples(route.stream, transferred);
        long rate = executor.getStats().getRate();
        if (!route.emitted.add(rate, 0)) {
            task.getTaskMetrics().emittedTuple(route.stream);
        }
        if (!route.transferred.add(rate * transferred, 0)) {
            task.getTaskMetrics().transferredTuples(route.stream, transferred);
        }
    }

    TupleImpl tuple(String stream, List<Object> values, MessageId id) {
        return new TupleImpl(executor.getWorkerTopologyContext(), values, executor.getComponentId(), taskId, stream, id);
    }

    void logEvent(List<Object> values, Object messageId) {
        if (eventSampler != null) {
            task.sendToEventLogger(executor, values, executor.getComponentId(), messageId, eventSampler, executor.getPendingEmits());
        }
    }
}
