// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import io.github.guststream.internal.storm.Linkage;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.storm.Config;
import org.apache.storm.daemon.worker.WorkerState;
import org.apache.storm.messaging.IConnection;
import org.apache.storm.messaging.IConnectionCallback;
import org.apache.storm.messaging.IContext;
import org.apache.storm.messaging.TransportFactory;
import org.apache.storm.messaging.netty.Client;
import org.apache.storm.messaging.netty.Context;
import org.apache.storm.metrics2.StormMetricRegistry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Installs the fast path when the worker is about to listen. Its queues exist then, but no tuple has arrived and no executor has been made.
 * The configured transport does all the rest, so the wire stays Storm's.
 */
public final class FastTransport implements IContext {
    private static final Logger LOG = LoggerFactory.getLogger(FastTransport.class);
    private static final String WRAPPED = "gust.wrapped." + Config.STORM_MESSAGING_TRANSPORT;
    /** These features of Storm 3 measure, trace or answer tuples in the code that the fast path replaces. Go's package engines has the same list. */
    private static final List<String> NEED_STORMS_EXECUTORS =
            List.of("topology.upstream.feedback.enable", "topology.stats.ewma.enable", "topology.tracing.tracer");

    private IContext transport;
    private FastWorker worker;

    /** Returns a topology's configuration with this transport around its own, if this worker's Storm has what the fast path needs. */
    public static Map<String, Object> configure(Map<String, Object> conf) {
        Optional<String> obstacle = Linkage.missingFor(FastTransport.class).map(missing -> "its Storm lacks " + missing).or(() -> unsupportedSetting(conf));
        if (obstacle.isPresent()) {
            LOG.warn("This worker runs without the fast path, because {}.", obstacle.get());
            FastPathNotice.raise(obstacle.get());
            return conf;
        }
        Map<String, Object> changed = new HashMap<>(conf);
        changed.put(WRAPPED, changed.put(Config.STORM_MESSAGING_TRANSPORT, FastTransport.class.getName()));
        return changed;
    }

    /** A setting counts only if this Storm declares its key, because an older one ignores it. */
    private static Optional<String> unsupportedSetting(Map<String, Object> conf) {
        return NEED_STORMS_EXECUTORS.stream().filter(key -> conf.get(key) != null && !Boolean.FALSE.equals(conf.get(key)))
                .filter(FastTransport::isKeyOfStorm).findFirst().map(key -> key + " needs Storm's own queues and collectors");
    }

    private static boolean isKeyOfStorm(String key) {
        String constant = key.replace('.', '_').toUpperCase(Locale.ROOT);
        return Arrays.stream(Config.class.getFields()).anyMatch(field -> field.getName().equals(constant));
    }

    /** Returns the configured transport. */
    public IContext wrapped() {
        return transport;
    }

    @Override
    @SuppressWarnings("deprecation")
    public void prepare(Map<String, Object> conf) {
        prepare(conf, null);
    }

    /** Restores the configuration, so that components see the one that was submitted. */
    @Override
    public void prepare(Map<String, Object> conf, StormMetricRegistry registry) {
        conf.put(Config.STORM_MESSAGING_TRANSPORT, conf.remove(WRAPPED));
        transport = TransportFactory.makeContext(conf, registry);
    }

    @Override
    public IConnection bind(String topologyId, int port, IConnectionCallback callback, Supplier<Object> greeting) {
        try {
            Seam.checkAll();
            WorkerState state = Seam.workerOf(callback);
            SelfTest.run(state.getWorkerTopologyContext());
            worker = new FastWorker(state, isStormsTransport());
        } catch (RuntimeException | LinkageError e) {
            LOG.warn("This worker runs without the fast path, whose self-test has failed on this Storm: " + e.getMessage(), e);
            FastPathNotice.raise("its self-test has failed on this Storm: " + e);
        }
        if (worker != null) {
            worker.install(callback);
            LOG.info("The fast path is on. It replaces Storm's batch sizes, and Storm's wait strategies for bolts and for back-pressure.");
        }
        return transport.bind(topologyId, port, isMember() ? worker.member.takingNotes(callback) : callback, greeting);
    }

    /** The launcher's subclass of Storm's transport only guards the port. */
    private boolean isStormsTransport() {
        Class<?> type = transport.getClass();
        return type == Context.class || "GuardedTransport".equals(type.getSimpleName());
    }

    private boolean isMember() {
        return worker != null && worker.member != null;
    }

    @Override
    public IConnection connect(String topologyId, String host, int port, AtomicBoolean[] remoteBackPressure) {
        if (!isMember()) {
            return transport.connect(topologyId, host, port, remoteBackPressure);
        }
        // The links decide which tasks are blocked, because the status of a task's former worker must not count.
        AtomicBoolean[] unread = Stream.generate(AtomicBoolean::new).limit(remoteBackPressure.length).toArray(AtomicBoolean[]::new);
        return worker.member.links.connect(host + ":" + port, () -> (Client) transport.connect(topologyId, host, port, unread));
    }

    @Override
    public void term() {
        if (worker != null) {
            worker.stop();
        }
        transport.term();
    }
}
