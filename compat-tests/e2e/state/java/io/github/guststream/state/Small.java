// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.storm.spout.CheckPointState;
import org.apache.storm.state.DefaultStateSerializer;
import org.apache.storm.state.Serializer;
import org.apache.storm.utils.ConfigUtils;
import org.apache.storm.utils.VersionInfo;

/** Opens a state as a worker of whatever Storm release does, and prints what it had, what it then has, and how it encodes. */
public final class Small {
    private Small() {}

    public static void main(String[] args) {
        PrintStream out = System.out;
        System.setOut(System.err); // logs go there too
        Map<String, Object> conf = ConfigUtils.readStormConfig();
        conf.put("topology.name", args[1]);
        conf.put("topology.submitter.user", "alice");
        conf.put("topology.state.provider.config", args[2]);
        TableState<String, Object> state = KeyValueStateProvider.open(args[0], "count-1", conf, Contexts.of(conf, "count"));
        TreeMap<String, Object> had = new TreeMap<>();
        state.forEach(entry -> had.put(entry.getKey(), entry.getValue()));
        state.put("word", 1L);
        state.put("list", new ArrayList<>(List.of("a", 2)));
        state.put("none", null);
        state.prepareCommit(1);
        state.commit(1);
        out.println(had);
        out.println(state.get("word") + " " + state.get("list") + " " + state.get("none") + " " + state.get("missing", "default"));
        out.println(Encoding.of(conf, Contexts.of(conf, "count")).name().replaceAll("; topology.*", ""));
        encodesAsStorm(conf);
    }

    /** Our shortcuts give what this release's Kryo gives, on both sides of each of their limits. */
    private static void encodesAsStorm(Map<String, Object> conf) {
        Serializer<Object> ours = Encoding.of(conf, Contexts.of(conf, "count")).keys();
        Serializer<Object> storms = new DefaultStateSerializer<>(conf, Contexts.of(conf, "count"));
        List<Object> all = new ArrayList<>(List.of(9, 9.0, true));
        if (VersionInfo.getVersion().startsWith("2.")) { // Storm 3.1 registers other classes, while stored states keep the encoding of Storm 2.
            all.addAll(List.of(Optional.of("x"), new TreeMap<>(Map.of(1, 2)), new CheckPointState(1, CheckPointState.State.COMMITTED)));
        }
        for (int n = 0; n < 70; n++) {
            String text = "x".repeat(n);
            all.addAll(List.of(text, text + (char) 0, text + (char) 0x7F, text + (char) 0x80, (char) 0x141 + text));
            all.addAll(List.of(1L << n, (1L << n) - 1, -(1L << n), -(1L << n) - 1));
        }
        for (Object each : all) {
            byte[] bytes = storms.serialize(each);
            if (!Arrays.equals(bytes, ours.serialize(each)) || !each.equals(ours.deserialize(bytes))) {
                throw new IllegalStateException(each + " is not encoded as Storm does it");
            }
        }
    }
}
