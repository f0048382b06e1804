// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.List;
import java.util.Map;
import org.apache.storm.security.auth.IAutoCredentials;

/** Runs the plug-ins with which a client obtains credentials. They are prepared in the call, because they need the topology's conf. */
final class AutoCredentialService extends CredentialService<IAutoCredentials> {
    AutoCredentialService(List<Plugin> plugins, Map<String, Object> conf) throws Refusal {
        super(plugins, conf, IAutoCredentials.class, (plugin, ignored) -> { }, "populateCredentials");
    }

    @Override
    void change(IAutoCredentials plugin, Map<String, String> credentials, Map<String, Object> topologyConf, String principal) {
        plugin.prepare(topologyConf);
        plugin.populateCredentials(credentials);
    }
}
