// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.storm.utils.Utils;

/**
 * Runs plug-ins that change a topology's credentials, one after the other. The reply has the resulting credentials and the failures. The
 * changes of a plug-in that throws are dropped, and the others still run.
 */
abstract class CredentialService<T> implements Service {
    /** Shorter values are not hidden in errors, because they also occur in ordinary words. */
    private static final int MIN_SECRET_CHARS = 4;

    private final List<Plugin> plugins;
    private final List<T> instances = new ArrayList<>();
    private final List<Preparation> preparations = new ArrayList<>();
    private final Map<String, Object> conf;
    private final String methodName;

    CredentialService(List<Plugin> plugins, Map<String, Object> conf, Class<T> type, Preparer<T> preparer, String methodName)
        throws Refusal {
        this.plugins = plugins;
        this.conf = conf;
        this.methodName = methodName;
        for (Plugin plugin : plugins) {
            T instance = plugin.create(type);
            instances.add(instance);
            preparations.add(new Preparation(plugin, () -> preparer.prepare(instance, conf)));
        }
    }

    /** Lets one plug-in change the credentials. */
    abstract void change(T instance, Map<String, String> credentials, Map<String, Object> topologyConf, String principal) throws Exception;

    /** Returns the plug-ins that have been prepared. */
    final List<T> prepared() {
        List<T> prepared = new ArrayList<>();
        for (int i = 0; i < instances.size(); i++) {
            if (preparations.get(i).isDone()) {
                prepared.add(instances.get(i));
            }
        }
        return prepared;
    }

    @Override
    public final Object call(String method, Map<String, Object> body) {
        Map<String, Object> merged = new HashMap<>(conf);
        merged.putAll(Utils.parseJson((String) body.get("conf")));
        Map<String, String> credentials = new HashMap<>();
        Json.map(body.get("credentials")).forEach((key, value) -> credentials.put(key, (String) value));
        List<String> failures = new ArrayList<>();
        for (int i = 0; i < instances.size(); i++) {
            Map<String, String> changed = new HashMap<>(credentials);
            try {
                preparations.get(i).ensure();
                change(instances.get(i), changed, Collections.unmodifiableMap(merged), (String) body.get("principal"));
                changed.values().removeIf(Objects::isNull);
                credentials.clear();
                credentials.putAll(changed);
            } catch (Throwable e) {
                List<String> secrets = new ArrayList<>(credentials.values());
                secrets.addAll(changed.values());
                StringWriter trace = new StringWriter();
                e.printStackTrace(new PrintWriter(trace));
                System.err.print(hide(trace.toString(), secrets));
                failures.add(hide((e instanceof Refusal ? e : plugins.get(i).threw(methodName, e)).getMessage(), secrets));
            }
        }
        return Json.object("credentials", credentials, "failures", failures);
    }

    /** Removes secrets from the text of an exception, which the daemon logs and shows. */
    private static String hide(String text, List<String> secrets) {
        secrets.removeIf(secret -> secret == null || secret.length() < MIN_SECRET_CHARS);
        // One secret may contain another, which must not leave the rest of it readable.
        secrets.sort(Comparator.comparingInt(String::length).reversed());
        String hidden = text;
        for (String secret : secrets) {
            hidden = hidden.replace(secret, "*****");
        }
        return hidden;
    }

    /** Calls the method prepare, which the interfaces of these plug-ins do not inherit from a common one. */
    interface Preparer<T> {
        void prepare(T instance, Map<String, Object> conf);
    }
}
