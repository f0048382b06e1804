// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.Map;
import org.apache.storm.nimbus.ITopologyActionNotifierPlugin;

/** A plug-in of Nimbus that writes its JVM's version into the file that the conf key notifier.file names, on each action. */
public final class Notifier implements ITopologyActionNotifierPlugin {
    private String file;

    @Override
    public void prepare(Map<String, Object> conf) {
        file = (String) conf.get("notifier.file");
    }

    @Override
    public void notify(String topology, String action) {
        try {
            Files.write(Paths.get(file), System.getProperty("java.specification.version").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void cleanup() {}
}
