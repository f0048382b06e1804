// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import io.github.guststream.internal.inquiry.Fallback;
import io.github.guststream.internal.inquiry.Greeting;
import io.github.guststream.internal.inquiry.Mesh;
import io.github.guststream.internal.inquiry.Note;
import io.github.guststream.internal.inquiry.Responder;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.storm.daemon.worker.BackPressureTracker;
import org.apache.storm.daemon.worker.WorkerState;
import org.apache.storm.messaging.IConnectionCallback;
import org.apache.storm.messaging.TaskMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a worker a member of the inquiries that find lost trees, and is the work of its transfer thread. A note passes the transfer queue on its
 * way out, so it follows all tuples and acks that any executor has sent before.
 */
final class Member implements Mesh, TransferQueue.Consumer {
    private static final Logger LOG = LoggerFactory.getLogger(Member.class);
    /** Storm does not say when it has read another assignment, so the transfer thread looks this often. */
    private static final long TICK = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long TICK_WHILE_CHANGING = TimeUnit.MILLISECONDS.toNanos(10);

    final Links links;
    final Tally failedEarly = new Tally();
    private final long self = 1 + ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
    private final TransferQueue queue;
    private final Responder responder;
    private final OpenTrees held;
    /** The windows of each local task. */
    private final Map<Long, LateTuples> windows;
    private final List<EarlyFailure> spouts = new CopyOnWriteArrayList<>();
    /** Counts the tasks of the user's bolts that have not returned from prepare. A replay cannot succeed before they have. */
    private final AtomicInteger unprepared;
    private volatile long[] members;
    private volatile boolean needsFallback;
    /** Something other than a tuple has passed the queue since the last tick. */
    private boolean hasNews = true;
    private long nextTick = System.nanoTime();

    Member(WorkerState state, TransferQueue queue, OpenTrees held, long timeout, Operations operations, int boltTasks, Map<Long, LateTuples> windows) {
        this.windows = windows;
        this.held = held;
        this.queue = queue;
        unprepared = new AtomicInteger(boltTasks);
        responder = new Responder(this, suspects -> searchOf(held.search(suspects)));
        links = new Links(state, timeout, operations, this::post, this::disrupt);
    }

    /** Has Storm connect to all workers, and announce in each status that this worker reads notes. */
    void install(WorkerState state) {
        state.getTaskToComponent().keySet().stream().filter(task -> task > 0).forEach(state.getOutboundTasks()::add);
        BackPressureTracker tracker = Seam.TRACKER.get(state);
        Greeting greeting = new Greeting(self, Greeting.checksum(state.getTopologyId()), true);
        Seam.TRACKER_WORKER.set(tracker, Seam.TRACKER_WORKER.<String>get(tracker) + greeting.text());
        queue.consumeWith(this);
    }

    private void post(Runnable action) {
        queue.entries.add(action);
        queue.signal.wakeNow();
    }

    private Responder.Search searchOf(OpenTrees.Search search) {
        return new Responder.Search() {
            @Override
            public boolean hasLooked() {
                return unprepared.get() <= 0;
            }

            @Override
            public long[] end() {
                return search.end();
            }
        };
    }

    void countPrepared() {
        unprepared.decrementAndGet();
    }

    /** Adds a spout's executor. The first notes may have preceded it, so it is told of a new worker too. */
    void join(EarlyFailure spout) {
        spouts.add(spout);
        spout.inform(new Note(Note.Kind.JOINED, self, 0, 0, new long[0], new long[0]));
    }

    private void disrupt(boolean isWorker) {
        hasNews = true;
        members = null;
        responder.disrupt();
        if (isWorker) {
            spouts.forEach(EarlyFailure::workerLost);
        }
    }

    /** Reports whether some worker takes no part in inquiries. Any thread may call this. */
    boolean needsFallback() {
        return needsFallback;
    }

    /** Returns the object that Go's type monitor.Delivery defines. Any thread may call this. */
    String json() {
        long heldSeconds = spouts.stream().filter(spout -> spout.held() > 0).mapToLong(EarlyFailure::secondsSinceLoss).max().orElse(0);
        return "{\"inquires\":true," + links.dropped.json("dropped") + "," + failedEarly.json("failed_early")
                + ",\"delays_replay\":" + spouts.stream().anyMatch(EarlyFailure::isDelaying)
                + ",\"held\":" + spouts.stream().mapToLong(EarlyFailure::held).sum() + ",\"held_secs\":" + heldSeconds
                + ",\"holders\":" + held.recentHolders() + "}";
    }

    @Override
    public long self() {
        return self;
    }

    @Override
    public long[] members() {
        return members;
    }

    @Override
    public void send(long to, Note note) {
        if (to == self) {
            post(() -> receive(note));
            return;
        }
        byte[] encoded = note.encode();
        post(() -> links.sendNote(to, encoded));
    }

    private void receive(Note note) {
        if (note.kind() == Note.Kind.ASK || note.kind() == Note.Kind.MARK) {
            responder.receive(note, System.nanoTime());
        } else {
            spouts.forEach(spout -> spout.inform(note));
        }
    }

    /** Returns a callback that takes the notes out of each batch, after Storm's callback has queued the tuples before them. */
    IConnectionCallback takingNotes(IConnectionCallback storms) {
        return (IConnectionCallback) Proxy.newProxyInstance(getClass().getClassLoader(), storms.getClass().getInterfaces(), (proxy, method, args) -> {
            if (method.getDeclaringClass() == IConnectionCallback.class && "recv".equals(method.getName())) {
                @SuppressWarnings("unchecked") // That is the method's parameter.
                List<TaskMessage> batch = (List<TaskMessage>) args[0];
                split(batch, storms);
                return null;
            }
            try {
                return method.invoke(storms, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    private void split(List<TaskMessage> batch, IConnectionCallback storms) {
        int first = 0;
        for (int i = 0; i < batch.size(); i++) {
            if (batch.get(i).task() == Note.FRAME_CODE) {
                storms.recv(batch.subList(first, i));
                first = i + 1;
                takeNote(batch.get(i).message());
            }
        }
        storms.recv(first == 0 ? batch : batch.subList(first, batch.size()));
    }

    private void takeNote(byte[] encoded) {
        try {
            Note note = Note.decode(encoded);
            if (note.kind() == Note.Kind.HOLD) { // It must take effect before the tuples that follow it are queued.
                LongStream.of(note.roots()).mapToObj(windows::get).filter(Objects::nonNull).forEach(LateTuples::hold);
            } else {
                post(() -> receive(note));
            }
        } catch (IllegalArgumentException e) {
            LOG.warn("A peer's message is ignored. {}", e.getMessage());
        }
    }

    @Override
    public void begin() {
        links.followAssignment();
    }

    @Override
    public void accept(Object entry) {
        if (entry instanceof TaskMessage message) {
            links.send(message);
        } else {
            hasNews = true;
            ((Runnable) entry).run();
        }
    }

    @Override
    public long finish() {
        long now = System.nanoTime();
        if (now - nextTick >= 0) {
            links.tick(now);
            if (links.awaitsGateway()) { // It cannot renew its request, and the next gateway may have the rest of the backlog.
                windows.values().forEach(LateTuples::prolongHold);
            }
            spouts.forEach(spout -> spout.tick(now));
            nextTick = now + (links.isChanging() ? TICK_WHILE_CHANGING : TICK);
            hasNews = true;
        }
        if (hasNews) {
            hasNews = false;
            reviewMembers();
            responder.advance(now);
        }
        links.flush();
        return links.isCatchingUp() ? Math.min(nextTick - now, PacedBacklog.PAUSE) : nextTick - now;
    }

    private void reviewMembers() {
        List<Long> peers = links.peers();
        boolean isSettled = peers != null && peers.size() < Note.MAX_MEMBERS;
        if (!isSettled && members != null) {
            responder.disrupt(); // An asker that finds no members waits for the next loss.
        }
        members = isSettled ? LongStream.concat(peers.stream().mapToLong(Long::longValue), LongStream.of(self)).sorted().toArray() : null;
        needsFallback = links.needsFallback();
        if (isSettled || needsFallback) {
            Fallback.setUnneeded(isSettled);
        }
    }
}
