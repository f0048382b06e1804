// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.worker;

import io.github.guststream.state.InternalStore;
import java.util.Map;
import org.apache.storm.ICredentialsListener;
import org.apache.storm.task.IBolt;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.utils.Utils;

/** Starts early replay in any worker of a topology with field state. A worker that has only stateless bolts or an acker loses tuples too. */
final class ReplayingBolt implements IBolt, ICredentialsListener {
    private final IBolt bolt;
    private boolean hadInput;

    ReplayingBolt(IBolt bolt) {
        this.bolt = bolt;
    }

    @Override
    public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
        bolt.prepare(conf, context, collector);
        InternalStore.replayEarly(conf, context);
    }

    @Override
    public void execute(Tuple tuple) {
        if (!hadInput && !Utils.isSystemId(tuple.getSourceComponent())) {
            hadInput = true;
            InternalStore.inputArrived();
        }
        bolt.execute(tuple);
    }

    @Override
    public void setCredentials(Map<String, String> credentials) {
        if (bolt instanceof ICredentialsListener listener) {
            listener.setCredentials(credentials);
        }
    }

    @Override
    public void cleanup() {
        bolt.cleanup();
    }
}
