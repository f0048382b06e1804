// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.Map;
import org.apache.storm.security.auth.IPrincipalToLocal;
import org.apache.storm.security.auth.SingleUserPrincipal;

/** Runs a mapping from principals to users. */
final class PrincipalService implements Service {
    private final Plugin plugin;
    private final IPrincipalToLocal mapping;

    PrincipalService(Plugin plugin, Map<String, Object> conf) throws Refusal {
        this.plugin = plugin;
        mapping = plugin.create(IPrincipalToLocal.class);
        plugin.run("prepare", () -> mapping.prepare(conf));
    }

    @Override
    public Object call(String method, Map<String, Object> body) throws Refusal {
        try {
            return mapping.toLocal(new SingleUserPrincipal((String) body.get("name")));
        } catch (Throwable e) {
            throw plugin.threw("toLocal", e);
        }
    }
}
