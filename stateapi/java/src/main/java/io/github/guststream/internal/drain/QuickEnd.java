// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import io.github.guststream.internal.fast.FastTransport;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.function.BooleanSupplier;
import org.apache.storm.daemon.worker.WorkerState;
import org.apache.storm.messaging.IContext;
import org.apache.storm.messaging.netty.Context;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a worker that an update replaces end without terminating Storm's transport. Each of that transport's three groups of threads
 * waits for two quiet seconds, so the worker would otherwise hold up the next version until it is halted. Its sockets close with the process.
 */
final class QuickEnd {
    private static final Logger LOG = LoggerFactory.getLogger(QuickEnd.class);

    private QuickEnd() {}

    /** Wraps the worker's transport, unless it is a plug-in that may need its termination. {@code replaced} is asked at the end. */
    static void arrange(WorkerState worker, BooleanSupplier replaced) {
        try {
            Field field = WorkerState.class.getDeclaredField("mqContext");
            field.setAccessible(true);
            Object context = field.get(worker);
            if ((context instanceof FastTransport fast ? fast.wrapped() : context).getClass() != Context.class) {
                return;
            }
            field.set(worker, Proxy.newProxyInstance(QuickEnd.class.getClassLoader(), new Class<?>[] {IContext.class}, (self, method, args) -> {
                try {
                    return method.getName().equals("term") && replaced.getAsBoolean() ? null : method.invoke(context, args);
                } catch (InvocationTargetException e) {
                    throw e.getCause();
                }
            }));
        } catch (ReflectiveOperationException | RuntimeException e) {
            LOG.warn("This build of Storm differs from Apache's, so the update waits for the whole shutdown of this worker.", e);
        }
    }
}
