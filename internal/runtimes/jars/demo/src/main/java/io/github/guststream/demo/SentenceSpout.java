// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.demo;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Values;

/** Emits about 2,000 sentences a second, replays those that fail, and creates the file "acked" at its first ack. */
final class SentenceSpout extends BaseRichSpout {
    private static final String[] SENTENCES = {
        "the wind turns the mill",
        "a gust bends the tall grass",
        "the storm moves over the hills",
        "rain follows the wind",
        "the river carries the rain to the sea",
        "a quiet morning follows the storm",
    };
    private static final int BURST = 20;
    private static final long PAUSE_NANOS = 10_000_000;

    private final String results;
    private transient SpoutOutputCollector collector;
    private transient long lastBurst;
    private transient boolean acked;

    SentenceSpout(String results) {
        this.results = results;
    }

    @Override
    public void open(Map<String, Object> conf, TopologyContext context, SpoutOutputCollector collector) {
        this.collector = collector;
        this.lastBurst = System.nanoTime() - PAUSE_NANOS;
        Results.write(Path.of(results, "pid"), Long.toString(ProcessHandle.current().pid()));
    }

    @Override
    public void nextTuple() {
        long now = System.nanoTime();
        if (now - lastBurst < PAUSE_NANOS) {
            return;
        }
        lastBurst = now;
        for (int i = 0; i < BURST; i++) {
            emit(SENTENCES[ThreadLocalRandom.current().nextInt(SENTENCES.length)]);
        }
    }

    /** The sentence is its own message id, which is all that a replay needs. */
    private void emit(String sentence) {
        collector.emit(new Values(sentence), sentence);
    }

    @Override
    public void ack(Object id) {
        if (!acked) {
            acked = true;
            Results.write(Path.of(results, "acked"), "");
        }
    }

    @Override
    public void fail(Object id) {
        emit((String) id);
    }

    @Override
    public void declareOutputFields(OutputFieldsDeclarer declarer) {
        declarer.declare(new Fields("sentence"));
    }
}
