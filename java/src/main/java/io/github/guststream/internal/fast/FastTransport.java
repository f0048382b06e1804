// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.storm.Config;
import org.apache.storm.messaging.IConnection;
import org.apache.storm.messaging.IConnectionCallback;
import org.apache.storm.messaging.IContext;
import org.apache.storm.messaging.TransportFactory;
import org.apache.storm.metrics2.StormMetricRegistry;
import org.apache.storm.utils.VersionInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Installs the fast path when the worker is about to listen. Its queues exist then, but no tuple has arrived and no executor has been made.
 * The configured transport does all the rest, so the wire stays Storm's.
 */
public final class FastTransport implements IContext {
    private static final Logger LOG = LoggerFactory.getLogger(FastTransport.class);
    private static final String WRAPPED = "gust.wrapped." + Config.STORM_MESSAGING_TRANSPORT;

    private IContext transport;
    private FastWorker worker;

    /** Returns a topology's configuration with this transport around its own, if the fast path knows this release of Storm. */
    public static Map<String, Object> configure(Map<String, Object> conf) {
        if (!VersionInfo.getVersion().matches("2\\.[4-8]\\..*")) {
            LOG.warn("This worker runs without the fast path, which needs Storm 2.4 to 2.8. It has Storm {}.", VersionInfo.getVersion());
            return conf;
        }
        Map<String, Object> changed = new HashMap<>(conf);
        changed.put(WRAPPED, changed.put(Config.STORM_MESSAGING_TRANSPORT, FastTransport.class.getName()));
        return changed;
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
            worker = new FastWorker(Seam.workerOf(callback));
        } catch (RuntimeException | LinkageError e) {
            LOG.warn("This worker runs without the fast path, because its build of Storm differs from Apache's.", e);
        }
        if (worker != null) {
            worker.install(callback);
            LOG.info("The fast path is on. It replaces Storm's batch sizes, and Storm's wait strategies for bolts and for back-pressure.");
        }
        return transport.bind(topologyId, port, callback, greeting);
    }

    @Override
    public IConnection connect(String topologyId, String host, int port, AtomicBoolean[] remoteBackPressure) {
        return transport.connect(topologyId, host, port, remoteBackPressure);
    }

    @Override
    public void term() {
        if (worker != null) {
            worker.stop();
        }
        transport.term();
    }
}
