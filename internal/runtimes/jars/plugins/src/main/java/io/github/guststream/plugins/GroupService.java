// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.Map;
import org.apache.storm.security.auth.IGroupMappingServiceProvider;

/** Runs a mapping from users to groups. */
final class GroupService implements Service {
    private final Plugin plugin;
    private final IGroupMappingServiceProvider mapping;

    GroupService(Plugin plugin, Map<String, Object> conf) throws Refusal {
        this.plugin = plugin;
        mapping = plugin.create(IGroupMappingServiceProvider.class);
        plugin.run("prepare", () -> mapping.prepare(conf));
    }

    @Override
    public Object call(String method, Map<String, Object> body) throws Refusal {
        try {
            return mapping.getGroups((String) body.get("name"));
        } catch (Throwable e) {
            throw plugin.threw("getGroups", e);
        }
    }
}
