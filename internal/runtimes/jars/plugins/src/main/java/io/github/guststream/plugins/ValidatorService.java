// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import org.apache.storm.generated.InvalidTopologyException;
import org.apache.storm.generated.StormTopology;
import org.apache.storm.nimbus.ITopologyValidator;
import org.apache.storm.utils.Utils;

/** Runs a topology validator. A validator may change the conf and the topology, so the reply has each of them if it has changed. */
final class ValidatorService implements Service {
    private final Plugin plugin;
    private final ITopologyValidator validator;

    ValidatorService(Plugin plugin, Map<String, Object> conf) throws Refusal {
        this.plugin = plugin;
        validator = plugin.create(ITopologyValidator.class);
        plugin.run("prepare", () -> validator.prepare(conf));
    }

    @Override
    public Object call(String method, Map<String, Object> body) throws Refusal {
        Map<String, Object> conf = Utils.parseJson((String) body.get("conf"));
        StormTopology topology = Utils.thriftDeserialize(StormTopology.class, Base64.getDecoder().decode((String) body.get("topology")));
        String confBefore = Json.write(conf);
        byte[] topologyBefore = Utils.thriftSerialize(topology);
        try {
            validator.validate((String) body.get("name"), conf, topology);
        } catch (InvalidTopologyException e) {
            return Json.object("invalid", true, "reason", e.get_msg());
        } catch (Throwable e) {
            throw plugin.threw("validate", e);
        }
        String confAfter = Json.write(conf);
        byte[] topologyAfter = Utils.thriftSerialize(topology);
        return Json.object(
            "conf", confAfter.equals(confBefore) ? null : confAfter,
            "topology", Arrays.equals(topologyAfter, topologyBefore) ? null : Base64.getEncoder().encodeToString(topologyAfter));
    }
}
