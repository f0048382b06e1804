// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.storm.messaging.IConnection;
import org.apache.storm.messaging.IConnectionCallback;
import org.apache.storm.messaging.IContext;
import org.apache.storm.messaging.TaskMessage;
import org.apache.storm.messaging.netty.BackPressureStatus;

/** Hands messages and back-pressure from one worker to another on the sender's thread. */
public final class MemoryTransport implements IContext {
    private static final Map<String, Server> SERVERS = new ConcurrentHashMap<>();

    private record Server(IConnectionCallback callback, List<AtomicBoolean[]> clients) {
        synchronized void tell(BackPressureStatus news) {
            for (AtomicBoolean[] client : clients) {
                news.bpTasks.forEach(task -> client[task].set(true));
                news.nonBpTasks.forEach(task -> client[task].set(false));
            }
        }
    }

    private String address;

    @Override
    @SuppressWarnings("deprecation")
    public void prepare(Map<String, Object> conf) {}

    @Override
    public IConnection bind(String topology, int port, IConnectionCallback callback, Supplier<Object> status) {
        address = topology + ":" + port;
        Server server = new Server(callback, new CopyOnWriteArrayList<>());
        SERVERS.put(address, server);
        return Workers.fake(IConnection.class, (method, args) -> {
            if (method.getName().equals("sendBackPressureStatus")) {
                // Storm's two threads can send their statuses out of order, which would stall a stock worker too.
                synchronized (server) {
                    server.tell((BackPressureStatus) status.get());
                }
            }
            return null;
        });
    }

    @Override
    public IConnection connect(String topology, String host, int port, AtomicBoolean[] backPressure) {
        Server server = SERVERS.get(topology + ":" + port);
        server.clients.add(backPressure);
        return Workers.fake(IConnection.class, (method, args) -> {
            List<TaskMessage> batch = new ArrayList<>();
            ((Iterator<?>) args[0]).forEachRemaining(message -> batch.add((TaskMessage) message));
            server.callback.recv(batch);
            return null;
        });
    }

    @Override
    public void term() {
        SERVERS.remove(address);
    }
}
