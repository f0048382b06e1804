// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import io.github.guststream.internal.inquiry.Greeting;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.storm.messaging.TaskMessage;
import org.apache.storm.messaging.netty.BackPressureStatus;
import org.apache.storm.shade.io.netty.channel.Channel;

/**
 * What this worker knows of one port, and the messages that wait for it. The link is up while the worker in that slot has greeted it, and has the
 * right topology and tasks. Only the transfer thread uses it, except for the volatile fields.
 */
final class Link {
    /** A worker that has left the assignment may be forwarding its tuples. It counts as gone once it has been silent for so long. */
    private static final long GONE_AFTER = TimeUnit.MILLISECONDS.toNanos(2500);
    private static final long LONGEST_RETIREMENT = TimeUnit.SECONDS.toNanos(15);

    final String address;
    final Backlog backlog = new Backlog();
    private final PacedBacklog paced = new PacedBacklog();
    /** It is true for ackers and spouts. */
    private final IntPredicate takesAcks;
    private final LongSupplier clock;
    /** Counts the slots that Storm reaches through the link. */
    final AtomicInteger users = new AtomicInteger();
    /** It is null for the link of the tasks that the assignment has lost, which is never up. */
    NettyClient netty;
    /** The tasks that the assignment gives to the slot. */
    Set<Integer> tasks = Set.of();
    boolean isGateway;
    /** It is true after the outage has exhausted the patience, and until the link is up again. */
    boolean drops;
    /** It is true after the senders' queues have taken too much of the heap, and until the link is up again. Further tuples are then dropped. */
    boolean overflows;
    /** The value of {@link #fill} that the executors' view of back-pressure has. */
    int publishedFill;
    /** Storm does not start the executors before this is true. */
    volatile boolean isReady;
    /** Storm needs the link no longer, since {@code releasedAt}. */
    volatile boolean isReleased;
    volatile long releasedAt;

    private Outage outage;
    /** The peer is a gateway, for which the patience never ends, except with the tuples for {@code shedTasks}. */
    private boolean isAwaited;
    private Set<Integer> shedTasks = Set.of();
    /** The peer has announced its stop on the channel. */
    private boolean isLeaving;
    /** The channel on which the latest status has arrived, or null once it has ended. */
    private Channel channel;
    /** The latest greeting outlasts its channel. It is null before the first. */
    private Greeting greeting;
    /** The tasks that the statuses on the channel have named, and those that are under back-pressure. */
    private final Set<Integer> listed = new HashSet<>();
    private final Set<Integer> blocked = new HashSet<>();

    Link(String address, IntPredicate takesAcks, LongSupplier clock) {
        this.clock = clock;
        this.takesAcks = takesAcks;
        this.address = address;
        outage = Outage.since(clock.getAsLong());
    }

    void takeStatus(Channel from, BackPressureStatus status) {
        if (channel != from) {
            listed.clear();
            blocked.clear();
        }
        channel = from;
        greeting = Greeting.parse(status.workerId);
        isAwaited = Greeting.isAwaited(status.workerId);
        shedTasks = isAwaited ? Greeting.shedTasks(status.workerId) : Set.of();
        isLeaving = Greeting.isLeaving(status.workerId);
        blocked.addAll(orEmpty(status.bpTasks));
        blocked.removeAll(new HashSet<>(orEmpty(status.nonBpTasks)));
        listed.addAll(orEmpty(status.bpTasks));
        listed.addAll(orEmpty(status.nonBpTasks));
    }

    private static Collection<Integer> orEmpty(Collection<Integer> tasks) {
        return tasks == null ? List.of() : tasks;
    }

    void takeEnd(Channel ended) {
        if (channel == ended) {
            channel = null;
        }
    }

    boolean hasOtherChannelThan(Channel next) {
        return channel != null && channel != next;
    }

    void forgetChannel() {
        channel = null;
    }

    boolean isUp() {
        return outage.connected();
    }

    /** Makes {@link #isUp} follow the channel and the tasks, and reports whether it has changed. */
    boolean review(long topology, long now) {
        boolean fits = channel != null && !isLeaving && greeting.serves(topology) && hasTasks();
        if (fits == isUp()) {
            return false;
        }
        outage = fits ? outage.afterConnect(now) : outage.afterEnd(now);
        drops = false;
        overflows = false;
        if (fits && !isAwaited) { // A gateway reads at its own pace.
            paced.begin(now);
            for (TaskMessage message : backlog.drain()) {
                if (takesAcks.test(message.task())) {
                    backlog.add(message);
                } else {
                    paced.add(message);
                }
            }
        }
        return true;
    }

    private boolean hasTasks() {
        return !greeting.ownTasksOnly() || listed.containsAll(tasks);
    }

    void continueOutageOf(Link former) {
        outage = outage.continuing(former.outage);
        if (isGateway && former.isAwaited) {
            isAwaited = true;
            shedTasks = former.shedTasks;
        }
    }

    /** Reports whether the patience has just ended. What waits must then be offered again. */
    boolean givesUp(long now) {
        boolean wasDropping = drops;
        drops = drops || isHopeless(now);
        return drops && !wasDropping;
    }

    boolean isHopeless(long now) {
        boolean mayDropAny = !isAwaited || !shedTasks.isEmpty();
        return mayDropAny && outage.isHopeless(now);
    }

    /** Reports whether the tuples for a task are dropped now. */
    boolean dropsFor(int task) {
        boolean mayDrop = !isAwaited || shedTasks.contains(task);
        return drops && mayDrop;
    }

    /** Returns the member at the other end. It is 0 unless the link is up, that worker reads notes, and a note would overtake no tuple. */
    long member() {
        return isUp() && !isCatchingUp() ? greeting.member() : 0;
    }

    /** Reports whether the last worker in the slot took no part in inquiries. */
    boolean needsFallback() {
        return greeting != null && greeting.member() == 0;
    }

    boolean isCatchingUp() {
        return !paced.isEmpty();
    }

    /** Returns the bytes that wait. */
    long size() {
        return backlog.size() + paced.size();
    }

    /** Removes all messages that wait, except for the notes. Those of each task are in their order. */
    List<TaskMessage> drain() {
        return Stream.concat(backlog.drain().stream(), paced.drain().stream()).toList();
    }

    /** Reports whether the worker has put a task under back-pressure. */
    boolean blocks(int task) {
        return isUp() && blocked.contains(task);
    }

    /** Reports whether tuples may be lost, as they would be on Storm. That needs a worker that has crashed. */
    boolean mayLose(boolean isPlanned) {
        return !isUp() && !isPlanned && !isAwaited;
    }

    /** {@code isAtBound} says that all links together keep what a worker may. */
    Pressure pressure(int task, boolean isAtBound, boolean isPlanned) {
        boolean isFull = size() >= Backlog.FULL;
        boolean isAwayOrFull = isFull || !isUp();
        boolean isOverfull = isAtBound && isAwayOrFull;
        if (dropsFor(task)) {
            return Pressure.NONE;
        } else if (takesAcks.test(task)) {
            return isOverfull ? Pressure.PAUSE : Pressure.NONE;
        } else if (overflows) {
            return Pressure.NONE;
        } else if (isOverfull) {
            return mayLose(isPlanned) ? Pressure.WAIT_OR_DROP : Pressure.WAIT;
        }
        return backlog.size() >= Backlog.FULL || paced.has(task) ? Pressure.PAUSE : Pressure.NONE;
    }

    /** Returns a number that changes whenever what waits may have changed the {@link #pressure}. */
    int fill() {
        return (backlog.size() >= Backlog.FULL ? 1 : 0) + (size() >= Backlog.FULL ? 2 : 0) + 4 * paced.tasks();
    }

    /** Queues a message, unless it is dropped, and reports which. */
    boolean offer(TaskMessage message) {
        int task = message.task();
        if (paced.has(task) && isUp()) {
            paced.add(message);
        } else if (isUp()) {
            backlog.add(message);
        } else if (dropsFor(task) || isOverflow(task)) {
            return false;
        } else {
            backlog.keep(message, clock.getAsLong());
        }
        return true;
    }

    private boolean isOverflow(int task) {
        return overflows && !takesAcks.test(task);
    }

    /** Discards the tracked tuples whose trees have timed out, and returns their number. A timeout of 0 is none. */
    int expire(long now, long timeout) {
        return timeout == 0 ? 0 : backlog.expire(now, timeout);
    }

    /** Queues the next batches of what was kept. */
    void catchUp() {
        if (isCatchingUp() && isUp()) {
            paced.step(clock.getAsLong(), blocked, backlog);
        }
    }

    void write() {
        if (isUp()) {
            catchUp();
            netty.write(backlog, channel);
        }
    }

    /** Reports, for a link that Storm has released, whether its worker may still pass tuples on to other workers. */
    boolean mayForward(long now) {
        return channel != null && now - netty.heard() < GONE_AFTER && now - releasedAt < LONGEST_RETIREMENT;
    }
}
