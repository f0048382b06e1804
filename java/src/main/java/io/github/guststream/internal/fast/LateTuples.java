// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import io.github.guststream.internal.fields.FieldBolt;
import io.github.guststream.internal.worker.ForwardingBolt;
import java.lang.reflect.Field;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.storm.Config;
import org.apache.storm.generated.GlobalStreamId;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.CheckpointTupleForwarder;
import org.apache.storm.topology.StatefulBoltExecutor;
import org.apache.storm.topology.WindowedBoltExecutor;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.windowing.WaterMarkEventGenerator;
import org.slf4j.LoggerFactory;

/** Counts the tuples that the event-time windows of one executor drop because they are late. Storm only logs them. */
final class LateTuples {
    private final AtomicLong count = new AtomicLong();
    private volatile long lastNanos;

    /** Begins to count for a prepared bolt, if it is an event-time window whose late tuples no other bolt takes. */
    void watch(Object bolt, Map<String, Object> conf, TopologyContext context) {
        try {
            if (!(unwrap(bolt) instanceof WindowedBoltExecutor window) || isLateStreamRead(conf, context)) {
                return;
            }
            Field field = accessible(WindowedBoltExecutor.class, "waterMarkEventGenerator");
            if (field.get(window) instanceof WaterMarkEventGenerator<?> storm) {
                field.set(window, new Counting(storm));
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            LoggerFactory.getLogger(LateTuples.class).warn("The late tuples of task {} are not counted.", context.getThisTaskId(), e);
        }
    }

    private static boolean isLateStreamRead(Map<String, Object> conf, TopologyContext context) {
        return conf.get(Config.TOPOLOGY_BOLTS_LATE_TUPLE_STREAM) instanceof String stream && context.getThisTargets().containsKey(stream);
    }

    private static Object unwrap(Object bolt) throws ReflectiveOperationException {
        for (Class<?> wrapper : new Class<?>[] {ForwardingBolt.class, FieldBolt.class, StatefulBoltExecutor.class, CheckpointTupleForwarder.class}) {
            if (wrapper.isInstance(bolt)) {
                return unwrap(accessible(wrapper, "bolt").get(bolt));
            }
        }
        return bolt;
    }

    private static Field accessible(Class<?> owner, String name) throws NoSuchFieldException {
        Field field = owner.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** Returns the members that the executor's gauge gets, each after a comma. */
    String json(long now) {
        long late = count.get();
        return late == 0 ? "" : ",\"late\":" + late + ",\"late_ago_secs\":" + TimeUnit.NANOSECONDS.toSeconds(Math.max(now - lastNanos, 0));
    }

    /** Leaves all decisions to Storm's generator. Its own executor never starts a thread. */
    private final class Counting extends WaterMarkEventGenerator<Tuple> {
        private final WaterMarkEventGenerator<?> storm;

        Counting(WaterMarkEventGenerator<?> storm) {
            super(null, 0, 0, Set.of());
            this.storm = storm;
        }

        @Override
        public boolean track(GlobalStreamId stream, long timestamp) {
            boolean isInTime = storm.track(stream, timestamp);
            if (!isInTime) {
                lastNanos = System.nanoTime();
                count.incrementAndGet();
            }
            return isInTime;
        }

        @Override
        public void start() {
            storm.start();
        }

        @Override
        public void shutdown() {
            storm.shutdown();
        }
    }
}
