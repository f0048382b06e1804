// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import io.github.guststream.internal.inquiry.Greeting;
import io.github.guststream.internal.inquiry.Note;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;
import org.apache.storm.daemon.Acker;
import org.apache.storm.daemon.worker.BackPressureTracker;
import org.apache.storm.daemon.worker.WorkerState;
import org.apache.storm.generated.NodeInfo;
import org.apache.storm.messaging.IConnection;
import org.apache.storm.messaging.TaskMessage;
import org.apache.storm.messaging.netty.BackPressureStatus;
import org.apache.storm.messaging.netty.Client;
import org.apache.storm.shade.io.netty.channel.Channel;
import org.apache.storm.shade.io.netty.channel.group.ChannelGroup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries a worker's messages to the other workers, in place of Storm's drainer. It keeps the messages for a worker that is away, and gives them
 * to the worker that then has their task. A message that was written to a socket is never sent again, because a repeated ack would cancel itself.
 *
 * <p>The transfer thread owns all state, and never blocks. Other threads reach it through its queue.
 */
final class Links {
    private static final Logger LOG = LoggerFactory.getLogger(Links.class);
    /** The nodes of a site's gateway begin with this, which Go's package multisite defines. */
    private static final String GATEWAY = "site:";
    private static final String NOWHERE = "no slot";
    /** The bytes that a worker keeps for all others together. */
    static final long BOUND = 32 << 20;
    private static final long STATUS_EVERY = TimeUnit.MILLISECONDS.toNanos(500);

    /** The transfer thread calls it. */
    interface Listener {
        /** Says that messages may have been lost. {@code isWorker} is false if only a gateway is concerned. */
        void disrupted(boolean isWorker);
    }

    /** Counts the tuples that were dropped because their worker was away. */
    final Tally dropped = new Tally();
    private final WorkerState state;
    private final AtomicReference<Map<Integer, NodeInfo>> slots;
    private final Executor transferThread;
    private final Listener listener;
    private final long topology;
    /** How long a tracked tuple is kept, in nanoseconds, or 0 if trees never time out. */
    private final long timeout;
    /** The tasks to which this worker's components send. Storm connects only to their workers, and an inquiry needs all. */
    private final Set<Integer> outbound;
    /** These four arrays have the task as their index. Executors read {@code blocked} and {@code pressure}. */
    private final Link[] routes;
    private final boolean[] takesAcks;
    private final AtomicBoolean[] blocked;
    private final AtomicReferenceArray<Pressure> pressure;
    private final Operations operations;
    /** It notices if queues fill the heap while their executors pause, because some spout cannot be stopped. */
    private final HeapBudget heap = new HeapBudget(HeapBudget.ofThisJvm());
    /** The executors' view of the pressure was made with these two values. */
    private boolean isAtBound;
    private boolean isPlanned;
    /** Only {@link #connect} uses it. */
    private final Map<String, Link> byAddress = new HashMap<>();
    private final List<Link> all = new ArrayList<>();
    /** The link of the tasks that the assignment has lost. */
    private Link nowhere = newLink(NOWHERE);
    private Map<Integer, NodeInfo> assigned;
    private long nextStatus = System.nanoTime();

    Links(WorkerState state, long timeout, Operations operations, Executor transferThread, Listener listener) {
        this.operations = operations;
        this.state = state;
        this.timeout = timeout;
        this.transferThread = transferThread;
        this.listener = listener;
        slots = Seam.TASK_SLOTS.get(state);
        topology = Greeting.checksum(state.getTopologyId());
        outbound = Set.copyOf(state.getOutboundTasks());
        blocked = Seam.REMOTE_BACK_PRESSURE.get(Seam.TRANSFER.get(state));
        routes = new Link[blocked.length];
        takesAcks = new boolean[blocked.length];
        pressure = new AtomicReferenceArray<>(Collections.nCopies(blocked.length, Pressure.NONE).toArray(Pressure[]::new));
        state.getTaskToComponent().forEach((task, component) -> {
            if (task > 0) {
                takesAcks[task] = Acker.ACKER_COMPONENT_ID.equals(component) || state.getTopology().get_spouts().containsKey(component);
            }
        });
    }

    private Link newLink(String address) {
        return new Link(address, task -> takesAcks[task], System::nanoTime);
    }

    /** Any thread may call this. */
    Pressure pressure(int task) {
        return pressure.get(task);
    }

    /** Only Storm's thread that reads the assignment calls this. Slots with one address, such as those of a gateway's port, share a link. */
    IConnection connect(String address, Supplier<Client> makeClient) {
        byAddress.values().removeIf(link -> link.isReleased);
        return new PeerConnection(byAddress.computeIfAbsent(address, unused -> open(address, makeClient.get())));
    }

    private Link open(String address, Client client) {
        Link link = newLink(address);
        link.netty = new NettyClient(client, new NettyClient.Listener() {
            @Override
            public void statusArrived(Channel channel, BackPressureStatus status) {
                transferThread.execute(() -> takeStatus(link, channel, status));
            }

            @Override
            public void ended(Channel channel) {
                transferThread.execute(() -> {
                    link.takeEnd(channel);
                    review(link);
                });
            }

            @Override
            public void becameWritable() {
                transferThread.execute(link::write);
            }
        });
        transferThread.execute(() -> enlist(link));
        return link;
    }

    private void enlist(Link link) {
        if (!all.contains(link)) {
            all.add(link);
        }
    }

    private void takeStatus(Link link, Channel channel, BackPressureStatus status) {
        if (link.hasOtherChannelThan(channel)) {
            link.forgetChannel();
            review(link);
        }
        link.takeStatus(channel, status);
        review(link);
        if (Greeting.isLeaving(status.workerId)) {
            NettyClient.closeAfterWrites(channel);
        }
    }

    private void review(Link link) {
        boolean wasCalm = all.stream().allMatch(Link::isUp);
        if (link.review(topology, System.nanoTime()) && !link.tasks.isEmpty()) {
            if (wasCalm) {
                heap.begin();
            }
            LOG.info(link.isUp() ? "The worker at {} takes tuples" : "The worker at {} is away, and its tuples are kept", link.address);
            if (!link.isUp()) {
                link.drain().forEach(this::send);
                listener.disrupted(!link.isGateway);
            }
        }
        boolean isServing = link.isUp() || link.tasks.stream().noneMatch(outbound::contains);
        link.isReady = !link.tasks.isEmpty() && isServing;
        publishBackPressure(link);
    }

    private void publishBackPressure(Link link) {
        link.publishedFill = link.fill();
        for (int task : link.tasks) {
            blocked[task].set(link.blocks(task));
            pressure.set(task, link.pressure(task, isAtBound, isPlanned));
        }
    }

    /** Follows the assignment that Storm has last read. */
    void followAssignment() {
        Map<Integer, NodeInfo> latest = slots.get();
        if (latest == assigned) {
            return;
        }
        assigned = latest;
        if (nowhere.tasks.isEmpty()) {
            all.remove(nowhere);
            nowhere = newLink(NOWHERE);
        }
        Map<NodeInfo, IConnection> connections = state.getCachedNodeToPortSocket().get();
        Set<Link> left = new HashSet<>();
        Set<Link> changed = new HashSet<>();
        for (int task = 0; task < routes.length; task++) {
            Link former = routes[task];
            Link next = linkOf(latest.get(task), connections, former);
            if (next == former || state.getLocalTaskIds().contains(task)) {
                continue;
            }
            routes[task] = next;
            changed.add(next);
            if (former != null) {
                left.add(former);
                next.continueOutageOf(former);
            }
        }
        changed.addAll(left);
        reroute(changed, left);
    }

    private Link linkOf(NodeInfo slot, Map<NodeInfo, IConnection> connections, Link former) {
        if (slot != null && connections.get(slot) instanceof PeerConnection connection) {
            connection.link.isGateway = slot.get_node().startsWith(GATEWAY);
            return connection.link;
        }
        return former == null ? null : nowhere;
    }

    private void reroute(Set<Link> changed, Set<Link> left) {
        for (Link link : changed) {
            Set<Integer> tasks = new HashSet<>();
            for (int task = 0; task < routes.length; task++) {
                if (routes[task] == link) {
                    tasks.add(task);
                }
            }
            link.tasks = tasks;
            enlist(link);
        }
        changed.forEach(this::review);
        left.forEach(link -> link.drain().forEach(this::send));
        if (!changed.isEmpty()) {
            listener.disrupted(left.stream().anyMatch(link -> !link.isGateway));
        }
    }

    /** Queues a message for a task. Storm drops one for a task that has never had a worker, and so does this. */
    void send(TaskMessage message) {
        Link link = routes[message.task()];
        boolean isAck = takesAcks[message.task()];
        if (link == null || !link.offer(message)) {
            countDrop(link, isAck);
        }
    }

    private void countDrop(Link link, boolean isAck) {
        if (!isAck) {
            dropped.add();
        }
        if (link != null && link.netty != null) {
            link.netty.countLost(1);
        }
    }

    /** Queues a note for a member, unless no link leads to it any more. */
    void sendNote(long member, byte[] note) {
        for (Link link : all) {
            if (link.member() == member) {
                link.backlog.add(new TaskMessage(Note.FRAME_CODE, note));
                return;
            }
        }
    }

    /** Writes what the sockets take. */
    void flush() {
        long kept = 0;
        for (int i = 0; i < all.size(); i++) {
            Link link = all.get(i);
            link.write();
            kept += link.size();
            if (link.fill() != link.publishedFill) {
                publishBackPressure(link);
            }
        }
        if (isAtBound != (kept >= BOUND)) {
            isAtBound = !isAtBound;
            all.forEach(this::publishBackPressure);
        }
    }

    boolean isCatchingUp() {
        for (int i = 0; i < all.size(); i++) {
            if (all.get(i).isCatchingUp()) {
                return true;
            }
        }
        return false;
    }

    /** Lets a gateway notice when this worker hangs or vanishes. Storm sends a status only when its back-pressure changes. */
    private void repeatStatus(long now) {
        if (now - nextStatus < 0) {
            return;
        }
        nextStatus = now + STATUS_EVERY;
        if (all.stream().anyMatch(link -> link.isGateway)) {
            // The server's own method would log each status.
            ChannelGroup channels = Seam.SERVER_CHANNELS.get(state.getReceiver());
            channels.writeAndFlush(Seam.TRACKER.<BackPressureTracker>get(state).getCurrStatus());
        }
    }

    /** Does what is due after some time. */
    void tick(long now) {
        repeatStatus(now);
        if (isPlanned != (operations.recent(now) != Operations.Kind.NONE)) {
            isPlanned = !isPlanned;
            all.forEach(this::publishBackPressure);
        }
        for (Link link : List.copyOf(all)) {
            if (link.tasks.isEmpty()) {
                retire(link, now);
            } else if (!link.isUp()) {
                await(link, now);
            }
        }
    }

    private void retire(Link link, long now) {
        if (link == nowhere) {
            all.remove(link);
        } else if (link.isReleased && !link.mayForward(now)) {
            all.remove(link);
            link.netty.close();
        }
    }

    private void await(Link link, long now) {
        if (link != nowhere && !link.isReleased) {
            link.netty.keepConnecting();
        }
        int expired = link.expire(now, timeout);
        if (link != nowhere) {
            link.netty.countLost(expired);
        }
        boolean pausesSenders = !link.overflows && link.size() >= Backlog.FULL;
        if (pausesSenders && link.mayLose(isPlanned) && heap.isSpent()) {
            link.overflows = true;
            LOG.warn("Tuples fill this worker's heap while the worker at {} is away, so further tuples for that one are dropped", link.address);
            publishBackPressure(link);
        }
        if (link.givesUp(now)) {
            List<Integer> givenUp = link.tasks.stream().filter(link::dropsFor).toList();
            LOG.warn("The tasks {} have had no working worker for a minute, so their tuples are dropped until they have one", givenUp);
            link.drain().forEach(this::send);
            publishBackPressure(link);
        }
    }

    /** Returns the other members, or null unless this worker is settled. */
    List<Long> peers() {
        List<Long> members = new ArrayList<>();
        for (Link link : all) {
            if (link.tasks.isEmpty() || link.member() == 0) {
                return null;
            }
            members.add(link.member());
        }
        return members.isEmpty() ? null : members;
    }

    boolean needsFallback() {
        return all.stream().anyMatch(link -> !link.tasks.isEmpty() && link.needsFallback());
    }

    boolean awaitsGateway() {
        return all.stream().anyMatch(link -> link.isGateway && !link.tasks.isEmpty() && !link.isUp());
    }

    /** Reports whether a link is expected to change soon. */
    boolean isChanging() {
        return all.isEmpty() || isCatchingUp() || all.stream().anyMatch(link -> !link.isUp() && !link.drops);
    }

    /** Must be called after the transfer thread has ended. */
    void close() {
        all.stream().filter(link -> link != nowhere).forEach(link -> link.netty.close());
    }
}
