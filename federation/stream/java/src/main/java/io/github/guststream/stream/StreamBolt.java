// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.stream;

import java.util.Map;
import org.apache.storm.task.ShellBolt;
import org.apache.storm.topology.IRichBolt;
import org.apache.storm.topology.OutputFieldsDeclarer;

/** Publishes tuples on a named stream, and acks them when they are on the gateway's disk. The work is done by a child, "gust stream bolt". */
public final class StreamBolt extends ShellBolt implements IRichBolt {
    private static final long serialVersionUID = 1;

    /** Publishes on a stream of this site, whose fields are taken from each tuple by name. */
    public StreamBolt(String stream) {
        super("gust", "stream", "bolt", stream);
        changeChildCWD(false); // a JAR without resources has no such folder
    }

    @Override
    public void declareOutputFields(OutputFieldsDeclarer declarer) {
    }

    @Override
    public Map<String, Object> getComponentConfiguration() {
        return null;
    }
}
