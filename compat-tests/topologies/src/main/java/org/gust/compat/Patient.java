// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.base.BaseRichBolt;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.utils.Utils;

/** A bolt that gets the ailment after which it is named once the file "onset" exists in the directory {@code test.out}. */
public final class Patient extends BaseRichBolt {
    private transient OutputCollector collector;
    private transient String ailment;
    private transient Path onset;

    @Override
    public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
        this.collector = collector;
        ailment = context.getThisComponentId();
        onset = Path.of((String) conf.get("test.out"), "onset");
    }

    @Override
    public void execute(Tuple tuple) {
        switch (Files.exists(onset) ? ailment : "") {
            case "slow":
                Utils.sleep(150);
                break;
            case "crawls":
                Utils.sleep(2000);
                break;
            case "hangs":
                Utils.sleep(3_600_000);
                break;
            case "complains":
                collector.reportError(new IllegalStateException("no database"));
                ailment = "";
                break;
            case "fails":
                collector.fail(tuple);
                return;
            case "forgets":
                return;
            default:
        }
        collector.ack(tuple);
    }

    @Override
    public void declareOutputFields(OutputFieldsDeclarer declarer) {
    }
}
