// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.storm.utils.Utils;

/**
 * The main class of the plug-in host. It reads calls from a pipe, runs each on the thread of its service, and writes the replies to
 * another pipe. The Go package internal/pluginhost describes the protocol.
 */
public final class Host {
    private static final int MAX_FRAME_BYTES = 64 << 20;
    private static final int MAX_ERROR_CHARS = 2000;
    private static final long CLEANUP_SECONDS = 3;

    private final DataOutputStream replies;
    private final Map<String, Service> services = new ConcurrentHashMap<>();
    /** The thread of each service. Only the main thread uses this map. */
    private final Map<String, ExecutorService> threads = new HashMap<>();

    private Host(DataOutputStream replies) {
        this.replies = replies;
    }

    /** Serves until the daemon closes the pipe of the calls. The arguments are the paths of the two pipes. */
    public static void main(String[] args) {
        int status = 0;
        try (DataInputStream calls = new DataInputStream(new BufferedInputStream(new FileInputStream(args[0])))) {
            Host host = new Host(new DataOutputStream(new BufferedOutputStream(new FileOutputStream(args[1]))));
            host.serve(calls);
            host.cleanUp();
        } catch (Throwable e) {
            e.printStackTrace();
            status = 1;
        }
        // Neither a thread nor a shutdown hook of a plug-in may keep the JVM alive without its daemon.
        Runtime.getRuntime().halt(status);
    }

    private void serve(DataInputStream calls) throws IOException {
        while (true) {
            int length;
            try {
                length = calls.readInt();
            } catch (EOFException e) {
                return;
            }
            if (length < 0 || length > MAX_FRAME_BYTES) {
                throw new IOException("a call announces " + length + " bytes");
            }
            byte[] frame = new byte[length];
            calls.readFully(frame);
            Map<String, Object> call = Utils.parseJson(new String(frame, StandardCharsets.UTF_8));
            threadOf((String) call.get("service")).execute(() -> answer(call));
        }
    }

    private ExecutorService threadOf(String service) {
        return threads.computeIfAbsent(service, name -> Executors.newSingleThreadExecutor(task -> new Thread(task, name)));
    }

    private void answer(Map<String, Object> call) {
        byte[] frame;
        try {
            frame = Json.write(Json.object("id", call.get("id"), "body", dispatch(call))).getBytes(StandardCharsets.UTF_8);
            if (frame.length > MAX_FRAME_BYTES) {
                throw new Refusal("the reply has " + frame.length + " bytes, and the limit is " + MAX_FRAME_BYTES);
            }
        } catch (Throwable e) {
            frame = Json.write(Json.object("id", call.get("id"), "error", describe(e))).getBytes(StandardCharsets.UTF_8);
        }
        synchronized (replies) {
            try {
                replies.writeInt(frame.length);
                replies.write(frame);
                replies.flush();
            } catch (IOException e) {
                Runtime.getRuntime().halt(1);
            }
        }
    }

    private Object dispatch(Map<String, Object> call) throws Exception {
        String name = (String) call.get("service");
        Map<String, Object> body = Json.map(call.get("body"));
        if (name.equals("host")) {
            start(body);
            return null;
        }
        Service service = services.get(name);
        if (service == null) {
            throw new Refusal("no plug-in is configured for the service " + name);
        }
        return service.call((String) call.get("method"), body);
    }

    private void start(Map<String, Object> body) throws Refusal {
        Map<String, List<Plugin>> byService = new LinkedHashMap<>();
        for (Map<String, Object> entry : Json.maps(body.get("plugins"))) {
            byService.computeIfAbsent((String) entry.get("service"), name -> new ArrayList<>()).add(new Plugin(entry));
        }
        for (Map.Entry<String, List<Plugin>> entry : byService.entrySet()) {
            // Each service gets its own copy, because plug-ins run on different threads and may change it.
            Map<String, Object> conf = Json.map(Json.withYamlTypes(body.get("conf")));
            services.put(entry.getKey(), create(entry.getKey(), entry.getValue(), conf));
        }
    }

    private static Service create(String name, List<Plugin> plugins, Map<String, Object> conf) throws Refusal {
        switch (name) {
            case "scheduler":
                return new SchedulerService(plugins, conf);
            case "validator":
                return new ValidatorService(plugins.get(0), conf);
            case "notifier":
                return new NotifierService(plugins.get(0), conf);
            case "metrics":
                return new MetricsService(plugins);
            case "racks":
                return new RackService(plugins.get(0));
            case "principal mapping":
                return new PrincipalService(plugins.get(0), conf);
            case "group mapping":
                return new GroupService(plugins.get(0), conf);
            case "renewer":
                return new RenewerService(plugins, conf);
            case "credentials":
                return new NimbusCredentialService(plugins, conf);
            case "auto-credentials":
                return new AutoCredentialService(plugins, conf);
            default:
                // A daemon may have several authorizers. Each is a service of its own, whose name ends with its conf key.
                if (name.startsWith("authorizer of ")) {
                    return new AuthorizerService(plugins.get(0), conf);
                }
                throw new Refusal("the plug-in host has no service " + name);
        }
    }

    /** Lets each service clean up after its last call, but does not wait long for one that is stuck. */
    private void cleanUp() throws InterruptedException {
        services.forEach((name, service) -> threadOf(name).execute(service::cleanup));
        threads.values().forEach(ExecutorService::shutdown);
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(CLEANUP_SECONDS);
        for (ExecutorService thread : threads.values()) {
            thread.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
    }

    /** Returns the text of an error for the daemon, and prints the stack trace for its log. */
    private static String describe(Throwable e) {
        Throwable thrown = e instanceof Refusal ? e.getCause() : e;
        if (thrown != null) {
            thrown.printStackTrace();
        }
        String text = e instanceof Refusal ? e.getMessage() : e.toString();
        return text.substring(0, Math.min(text.length(), MAX_ERROR_CHARS));
    }
}
