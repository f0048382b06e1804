// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.Map;
import org.apache.storm.nimbus.ITopologyActionNotifierPlugin;

/** Runs a topology action notifier. */
final class NotifierService implements Service {
    private final Plugin plugin;
    private final ITopologyActionNotifierPlugin notifier;
    private final Preparation preparation;

    NotifierService(Plugin plugin, Map<String, Object> conf) throws Refusal {
        this.plugin = plugin;
        notifier = plugin.create(ITopologyActionNotifierPlugin.class);
        preparation = new Preparation(plugin, () -> notifier.prepare(conf));
    }

    @Override
    public Object call(String method, Map<String, Object> body) throws Refusal {
        preparation.ensure();
        plugin.run("notify", () -> notifier.notify((String) body.get("name"), (String) body.get("action")));
        return null;
    }

    @Override
    public void cleanup() {
        if (preparation.isDone()) {
            notifier.cleanup();
        }
    }
}
