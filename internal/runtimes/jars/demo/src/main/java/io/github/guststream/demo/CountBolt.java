// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.demo;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.utils.TupleUtils;

/** Counts words. Once a second it writes the file count/TASK.now, with a word, a tab and a count on each line. */
final class CountBolt extends BaseBasicBolt {
    private final String results;
    private transient Path file;
    private transient Map<String, Long> counts;

    CountBolt(String results) {
        this.results = results;
    }

    @Override
    public void prepare(Map<String, Object> conf, TopologyContext context) {
        file = Path.of(results, context.getThisComponentId(), context.getThisTaskId() + ".now");
        counts = new HashMap<>();
    }

    @Override
    public void execute(Tuple tuple, BasicOutputCollector collector) {
        if (TupleUtils.isTick(tuple)) {
            StringBuilder text = new StringBuilder();
            counts.forEach((word, count) -> text.append(word).append('\t').append(count).append('\n'));
            Results.write(file, text);
        } else {
            counts.merge(tuple.getStringByField("word"), 1L, Long::sum);
        }
    }

    @Override
    public Map<String, Object> getComponentConfiguration() {
        return Map.of(Config.TOPOLOGY_TICK_TUPLE_FREQ_SECS, 1);
    }

    @Override
    public void declareOutputFields(OutputFieldsDeclarer declarer) {
    }
}
