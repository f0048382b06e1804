// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.ArrayList;
import java.util.Map;
import org.apache.storm.networktopography.DNSToSwitchMapping;

/** Runs a rack mapping. Like Storm, it creates a new instance for each round, so a mapping that reads a file sees changes of it. */
final class RackService implements Service {
    private final Plugin plugin;

    RackService(Plugin plugin) throws Refusal {
        this.plugin = plugin;
        plugin.create(DNSToSwitchMapping.class);
    }

    @Override
    public Object call(String method, Map<String, Object> body) throws Refusal {
        DNSToSwitchMapping mapping = plugin.create(DNSToSwitchMapping.class);
        try {
            return mapping.resolve(new ArrayList<>(Json.<String>list(body.get("hosts"))));
        } catch (Throwable e) {
            throw plugin.threw("resolve", e);
        }
    }
}
