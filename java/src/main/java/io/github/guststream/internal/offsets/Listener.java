// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.storm.kafka.spout.KafkaSpoutMessageId;
import org.apache.storm.kafka.spout.KafkaTupleListener;
import org.apache.storm.task.TopologyContext;

/** Tells the ledgers what the spout does with its records, and passes each call on to the user's listener. */
record Listener(KafkaTupleListener user, Map<TopicPartition, Ledger> ledgers, Runnable assigned) implements KafkaTupleListener {
    @Override
    public void open(Map<String, Object> conf, TopologyContext context) {
        user.open(conf, context);
    }

    @Override
    public void onEmit(List<Object> tuple, KafkaSpoutMessageId id) {
        Ledger ledger = ledgers.get(id.getTopicPartition());
        if (ledger != null) {
            ledger.emitted(id.offset());
        }
        user.onEmit(tuple, id);
    }

    /** The spout also calls this for a record that it filters out, gives up, or finds to be compacted away. */
    @Override
    public void onAck(KafkaSpoutMessageId id) {
        Ledger ledger = ledgers.get(id.getTopicPartition());
        if (ledger != null) {
            ledger.finished(id.offset());
        }
        user.onAck(id);
    }

    @Override
    public void onPartitionsReassigned(Collection<TopicPartition> partitions) {
        assigned.run();
        user.onPartitionsReassigned(partitions);
    }

    @Override
    public void onRetry(KafkaSpoutMessageId id) {
        user.onRetry(id);
    }

    @Override
    public void onMaxRetryReached(KafkaSpoutMessageId id) {
        user.onMaxRetryReached(id);
    }
}
