// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import io.github.guststream.internal.drain.StoresPosition;
import io.github.guststream.internal.storm.ForwardingSpout;
import java.util.List;
import java.util.Map;
import org.apache.storm.spout.ISpout;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.TopologyContext;

/** Runs a spout that reads Kafka, and commits its offsets if it is recognized. */
final class TrackedSpout extends ForwardingSpout implements StoresPosition {
    private static final String KEY = "gust.kafka.position";

    private final Route route;
    private final List<String> rivals;
    /** It is null if the spout runs as on Storm. */
    private Tracker tracker;
    /** It is null if the spout is not recognized. */
    private AckedOffsets acked;
    /** Whether the worker has activated the spout, and the spout has yet to be told. */
    private boolean activationDue;

    TrackedSpout(ISpout spout, Route route, List<String> rivals) {
        super(spout);
        this.route = route;
        this.rivals = rivals;
    }

    @Override
    public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
        spout.open(conf, context, collector);
        acked = Recognition.ackedOffsetsOf(innermost());
        if (!Boolean.FALSE.equals(conf.get(KEY))) {
            tracker = Recognition.attach(innermost(), conf, collector, new Task(conf, context, route, collector), rivals);
        }
    }

    @Override
    public void activate() {
        activationDue = true;
        activateUnlessHalted();
    }

    private void activateUnlessHalted() {
        if (tracker == null || tracker.mayStart()) {
            activationDue = false;
            spout.activate();
        }
    }

    @Override
    public void nextTuple() {
        if (activationDue) {
            activateUnlessHalted();
            return;
        }
        if (tracker != null) {
            tracker.followTopics();
        }
        commitIfDue(); // The spout may wait in its poll.
        spout.nextTuple();
    }

    /** A spout at its limit of pending tuples gets no {@code nextTuple}. */
    @Override
    public void ack(Object messageId) {
        spout.ack(messageId);
        if (acked == null || !acked.isFullAfterAck()) {
            commitIfDue();
        } else if (tracker != null) {
            tracker.commitEarly();
        } else {
            acked.commit();
        }
    }

    @Override
    public void deactivate() {
        if (activationDue) {
            activationDue = false;
            return;
        }
        spout.deactivate();
        storePosition();
    }

    @Override
    public void commitIfDue() {
        if (tracker != null) {
            tracker.commitIfDue();
        }
    }

    @Override
    public boolean feedsState() {
        return tracker != null && route.feedsState();
    }

    @Override
    public boolean storePosition() {
        return tracker == null || tracker.commitNow();
    }

    @Override
    public void awaitPosition() {
        if (tracker != null) {
            tracker.commitAndWait();
        }
    }
}
