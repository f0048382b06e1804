// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import java.io.IOException;
import java.util.Arrays;
import org.apache.storm.messaging.netty.IServer;
import org.apache.storm.messaging.netty.StormServerHandler;
import org.apache.storm.serialization.KryoValuesDeserializer;
import org.apache.storm.shade.io.netty.channel.ChannelHandlerContext;

/**
 * Closes a connection that sends something other than tuples, where Storm's handler would end the worker.
 *
 * <p>A failure after a tuple's header has been read is left to Storm. The tuple then comes from a worker of this topology, and a closed
 * connection would hide that the topology cannot read its own values.
 */
final class StrayBytes extends StormServerHandler {
    StrayBytes(IServer server) {
        super(server);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        if (failure instanceof Error || failure instanceof IOException || concernsATuple(failure)) {
            super.exceptionCaught(context, failure);
        } else {
            PortGuard.warn("Closed the connection from {}, which has sent something other than tuples: {}", context.channel(), failure.toString());
            context.close();
        }
    }

    private static boolean concernsATuple(Throwable failure) {
        if (failure == null) {
            return false;
        }
        return Arrays.stream(failure.getStackTrace()).anyMatch(StrayBytes::handlesATuple) || concernsATuple(failure.getCause());
    }

    private static boolean handlesATuple(StackTraceElement frame) {
        return frame.getClassName().equals(KryoValuesDeserializer.class.getName()) || frame.getMethodName().startsWith("transfer");
    }
}
