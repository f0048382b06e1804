// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.stream;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.storm.spout.ShellSpout;
import org.apache.storm.topology.IRichSpout;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.tuple.Fields;

/** Emits the rows of a named stream, at least once. The work is done by a child, "gust stream spout". */
public final class StreamSpout extends ShellSpout implements IRichSpout {
    private static final long serialVersionUID = 1;

    private final String[] fields;

    /**
     * Subscribes to site/name.
     *
     * @param fields what is asked for and emitted, such as "symbol" or "avg(price)"
     * @param flags  further flags of "gust stream spout", such as "--window=10s"
     */
    public StreamSpout(String stream, Fields fields, String... flags) {
        super(command(stream, fields, flags));
        this.fields = fields.toList().toArray(new String[0]);
        changeChildCWD(false); // a JAR without resources has no such folder
    }

    private static String[] command(String stream, Fields fields, String[] flags) {
        List<String> words = new ArrayList<>(List.of("gust", "stream", "spout", stream, "--fields", String.join(",", fields)));
        words.addAll(List.of(flags));
        return words.toArray(new String[0]);
    }

    @Override
    public void declareOutputFields(OutputFieldsDeclarer declarer) {
        declarer.declare(new Fields(fields));
    }

    @Override
    public Map<String, Object> getComponentConfiguration() {
        return null;
    }
}
