// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.List;
import java.util.Map;
import org.apache.storm.security.INimbusCredentialPlugin;

/** Runs the plug-ins with which Nimbus obtains credentials for a topology that is being submitted. */
final class NimbusCredentialService extends CredentialService<INimbusCredentialPlugin> {
    NimbusCredentialService(List<Plugin> plugins, Map<String, Object> conf) throws Refusal {
        super(plugins, conf, INimbusCredentialPlugin.class, INimbusCredentialPlugin::prepare, "populateCredentials");
    }

    @Override
    void change(INimbusCredentialPlugin plugin, Map<String, String> credentials, Map<String, Object> topologyConf, String principal) {
        // By default, this method calls the older one without the principal.
        plugin.populateCredentials(credentials, topologyConf, principal);
    }

    @Override
    public void cleanup() {
        prepared().forEach(INimbusCredentialPlugin::shutdown);
    }
}
