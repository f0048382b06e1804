// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.apache.storm.messaging.IConnection;
import org.apache.storm.messaging.netty.IServer;
import org.apache.storm.shade.io.netty.bootstrap.ServerBootstrap;
import org.apache.storm.shade.io.netty.channel.Channel;
import org.apache.storm.shade.io.netty.channel.ChannelHandler;
import org.apache.storm.shade.io.netty.channel.ChannelHandlerContext;
import org.apache.storm.shade.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.storm.shade.io.netty.channel.ChannelInitializer;
import org.apache.storm.shade.io.netty.channel.group.ChannelGroup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the connections of hosts that a worker does not trust, before any byte is read or written.
 *
 * <p>The supervisor sets the system properties {@code gust.trusted.networks} and, if the worker keeps to loopback, {@code gust.worker.address}.
 * Storm's server binds in its constructor, to all addresses. It is therefore made on a port that nobody knows, and then moved to its own.
 */
final class PortGuard extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(PortGuard.class);
    private static final long LOG_EVERY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static long loggedAt = System.nanoTime() - LOG_EVERY_NANOS;

    /** This is null if the workers have a login. */
    private final TrustedNetworks trusted;

    private PortGuard(TrustedNetworks trusted) {
        this.trusted = trusted;
    }

    /** Moves a new server to its port. A worker whose port cannot be guarded does not start. */
    static IConnection reopen(IConnection server, int port, boolean hasLogin) {
        try {
            ChannelGroup channels = (ChannelGroup) field(server, "allChannels").get(server);
            channels.close().awaitUninterruptibly();
            ServerBootstrap bootstrap = (ServerBootstrap) field(server, "bootstrap").get(server);
            ChannelHandler storms = bootstrap.config().childHandler();
            bootstrap.handler(new PortGuard(hasLogin ? null : new TrustedNetworks(System.getProperty("gust.trusted.networks", ""))));
            bootstrap.childHandler(new ChannelInitializer<Channel>() {
                @Override
                protected void initChannel(Channel channel) {
                    channel.pipeline().addLast(storms);
                    channel.pipeline().replace("handler", "handler", new StrayBytes((IServer) server));
                }
            });
            String address = System.getProperty("gust.worker.address");
            Channel listener = bootstrap.bind(address == null ? new InetSocketAddress(port) : new InetSocketAddress(address, port))
                    .syncUninterruptibly().channel();
            channels.add(listener);
            field(server, "port").set(server, port);
            field(server, "boundPort").set(server, ((InetSocketAddress) listener.localAddress()).getPort());
            return server;
        } catch (ReflectiveOperationException | IOException e) {
            throw new IllegalStateException("gust cannot close this worker's port to untrusted hosts, because it does not know its release of Storm", e);
        }
    }

    private static Field field(Object server, String name) throws NoSuchFieldException {
        Field field = server.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** The listening channel reads new connections. */
    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        Channel channel = (Channel) accepted;
        if (admits((InetSocketAddress) channel.remoteAddress())) {
            context.fireChannelRead(channel);
        } else {
            warn("Refused {}, {}.", channel, "which gust.trusted.networks does not list");
            channel.unsafe().closeForcibly(); // It has no event loop yet.
        }
    }

    private boolean admits(InetSocketAddress peer) {
        try {
            return trusted == null || trusted.admits(peer.getAddress());
        } catch (IOException e) {
            return false;
        }
    }

    /** Logs about a connection, at a limited rate. */
    static synchronized void warn(String message, Channel channel, Object why) {
        long now = System.nanoTime();
        if (now - loggedAt >= LOG_EVERY_NANOS) {
            loggedAt = now;
            LOG.warn(message, channel.remoteAddress(), why);
        }
    }
}
