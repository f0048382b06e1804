// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import io.github.guststream.internal.fast.FastTransport;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import org.apache.storm.daemon.worker.WorkerState;
import org.apache.storm.messaging.IContext;
import org.apache.storm.messaging.netty.Context;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes two waits from the shutdown of a worker that is stopped in order, or that has crashed. Either would last until it is halted. */
final class QuickEnd {
    private static final Logger LOG = LoggerFactory.getLogger(QuickEnd.class);

    private QuickEnd() {}

    /** {@code replaced} is asked at the end, because the worker may go on after all. */
    static void arrange(WorkerState worker, BooleanSupplier replaced) {
        try {
            skipTermination(worker, replaced);
            exitAside(worker, replaced);
        } catch (ReflectiveOperationException | RuntimeException e) {
            LOG.warn("This build of Storm differs from Apache's, so an update waits for the whole shutdown of this worker.", e);
        }
    }

    /** Runs beside Storm's shutdown, which first waits for the executor that has crashed. A restart or a rollback is waiting for the end. */
    static void afterCrash(Activity activity) {
        boolean crashed = Thread.getAllStackTraces().entrySet().stream().anyMatch(thread -> thread.getKey().getName().contains("-executor[")
                && Arrays.stream(thread.getValue()).anyMatch(frame -> frame.getMethodName().equals("exitProcess")));
        if (crashed && activity != null) {
            arrange(activity.state(), () -> true);
        }
    }

    /** Each of Netty's three groups of threads would wait for two quiet seconds. The sockets close with the process. A plug-in is left as it is. */
    private static void skipTermination(WorkerState worker, BooleanSupplier replaced) throws ReflectiveOperationException {
        Field field = field("mqContext");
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
    }

    /** A timer that finds the assignment gone calls exit, which never returns, and the shutdown would wait for that timer's thread. */
    private static void exitAside(WorkerState worker, BooleanSupplier replaced) throws ReflectiveOperationException {
        Field field = field("suicideCallback");
        Runnable exit = (Runnable) field.get(worker);
        field.set(worker, (Runnable) () -> {
            if (replaced.getAsBoolean()) {
                LOG.info("The worker ends, because its assignment has been withdrawn"); // Storm would log that it has died.
                new Thread(() -> Runtime.getRuntime().exit(1), "gust-exit").start();
            } else {
                exit.run();
            }
        });
    }

    private static Field field(String name) throws NoSuchFieldException {
        Field field = WorkerState.class.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
