// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.storm.Config;
import org.apache.storm.messaging.IConnection;
import org.apache.storm.messaging.IConnectionCallback;
import org.apache.storm.messaging.netty.Context;
import org.apache.storm.metrics2.StormMetricRegistry;
import org.apache.storm.utils.ConfigUtils;

/** Storm's transport, with a {@link PortGuard} at its port. It is not meant for topologies' own use. */
public final class GuardedTransport extends Context {
    private boolean hasLogin;

    /** Puts this transport in place of Storm's as the worker reads its configuration. The fast path keeps that one under a key of its own. */
    static void install() {
        ConfigUtils[] previous = new ConfigUtils[1];
        previous[0] = ConfigUtils.setInstance(new ConfigUtils() {
            @Override
            public Map<String, Object> readSupervisorStormConfImpl(Map<String, Object> conf, String topologyId) throws IOException {
                Map<String, Object> read = new HashMap<>(previous[0].readSupervisorStormConfImpl(conf, topologyId));
                for (String key : List.of(Config.STORM_MESSAGING_TRANSPORT, "gust.wrapped." + Config.STORM_MESSAGING_TRANSPORT)) {
                    read.replace(key, Context.class.getName(), GuardedTransport.class.getName());
                }
                return read;
            }
        });
    }

    @Override
    @SuppressWarnings("deprecation")
    public void prepare(Map<String, Object> conf) {
        restore(conf);
        super.prepare(conf);
    }

    @Override
    public void prepare(Map<String, Object> conf, StormMetricRegistry registry) {
        restore(conf);
        super.prepare(conf, registry);
    }

    /** Components see the configuration that was submitted. A release of Storm without TLS ignores that key, and so has no login by it. */
    private void restore(Map<String, Object> conf) {
        conf.put(Config.STORM_MESSAGING_TRANSPORT, Context.class.getName());
        boolean knowsTls = Context.class.getResource("NettyTlsUtils.class") != null;
        boolean usesTls = knowsTls && Boolean.TRUE.equals(conf.get("storm.messaging.netty.tls.enable"));
        hasLogin = usesTls || Boolean.TRUE.equals(conf.get(Config.STORM_MESSAGING_NETTY_AUTHENTICATION));
    }

    @Override
    public synchronized IConnection bind(String topologyId, int port, IConnectionCallback callback, Supplier<Object> greeting) {
        return PortGuard.reopen(super.bind(topologyId, 0, callback, greeting), port, hasLogin);
    }

    /** Storm before 2.2 calls this method instead. */
    public synchronized IConnection bind(String topologyId, int port) throws Throwable {
        MethodType type = MethodType.methodType(IConnection.class, String.class, int.class);
        Object server = MethodHandles.lookup().findSpecial(Context.class, "bind", type, GuardedTransport.class).invoke(this, topologyId, 0);
        return PortGuard.reopen((IConnection) server, port, hasLogin);
    }
}
