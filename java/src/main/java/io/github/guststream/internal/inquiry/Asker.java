// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.inquiry;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;

/** Decides which trees of one spout's executor fail early. Only that executor uses it. */
public final class Asker {
    /** {@link #advance} returns this if only a note can give the asker work. */
    public static final long NEVER = Long.MAX_VALUE;
    static final long LONGEST_PATIENCE = TimeUnit.MINUTES.toNanos(1);
    /** A round that has not completed after the patience is repeated with twice the patience, because it may only be slow. */
    private static final long SHORTEST_PATIENCE = TimeUnit.SECONDS.toNanos(5);
    /**
     * This lets the losses of all members arrive, because each would abandon a round. The pause between two passes over the suspects begins with
     * it, and doubles up to the longest.
     */
    private static final long SHORTEST_PAUSE = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long LONGEST_PAUSE = TimeUnit.SECONDS.toNanos(1);
    /** This is added to that pause, so that the rounds about a large window take a small share of the processors. */
    private static final long PAUSE_PER_SUSPECT = TimeUnit.MICROSECONDS.toNanos(10);

    /** The executor whose trees an asker watches. */
    public interface Spout {
        /** Returns the roots of the trees that have no result yet. */
        Collection<Long> pending();

        boolean isPending(long root);

        /** Starts an empty tree at each acker, and returns the roots. */
        Collection<Long> probe();

        /** Fails a pending tree as a timeout would. */
        void fail(long root);

        /** Reports whether a pending tree counts as lost, whoever holds its tuples. */
        boolean isDoomed(long root);

        /** Reports whether the spout waits for {@link #resume}, so that a loss needs a round even if there are no suspects. */
        boolean awaitsRound();

        /** Says that a round has completed, so all members are settled and have reported their losses. It precedes that round's failures. */
        void resume();
    }

    /** {@code silent} has the members that have not reported, and {@code probes} the probes that have not been answered. */
    private record Round(long id, long[] suspects, Set<Long> silent, Set<Long> found, Set<Long> probes) {}

    private final Mesh mesh;
    private final Spout spout;
    private final int task;
    private final LongSupplier random;
    private final Backoff backoff;
    private final Groups groups;
    /** The members when the suspects were last chosen. If one of them is gone, a worker has been replaced, and not only a connection. */
    private long[] known = {0};
    private boolean isPlanned;
    /** The number of suspects that the last complete pass has found somewhere. */
    private int held;
    /** The suspects that this pass has not yet asked about, and those that it has found somewhere. */
    private Deque<Long> unasked = new ArrayDeque<>();
    private Deque<Long> found = new ArrayDeque<>();
    /** There has been a loss since the suspects were chosen. */
    private boolean isOutdated;
    private Round round;
    /** When the next round begins, or when the open round is given up. */
    private long due = NEVER;
    private long pause;
    private long patience;

    /** {@code task} is the executor's first task, and {@code random} makes the ids of rounds. With a {@code timeout} of 0, no failure is delayed. */
    public Asker(Mesh mesh, Spout spout, int task, long timeout, LongSupplier random) {
        this.mesh = mesh;
        this.spout = spout;
        this.task = task;
        this.random = random;
        backoff = new Backoff(timeout);
        groups = new Groups(timeout);
    }

    /** Takes the news of a loss. A planned loss, which is that of a move or a rebalance, does not count as a crash. */
    public void suspect(long now, boolean planned) {
        isOutdated = true;
        round = null;
        pause = SHORTEST_PAUSE;
        patience = SHORTEST_PATIENCE;
        isPlanned = planned;
        held = 0;
        groups.clear();
        due = now + SHORTEST_PAUSE;
    }

    /** Reports whether lost trees wait, because workers keep crashing. */
    public boolean isDelaying(long now) {
        boolean backsOff = isOutdated && now < backoff.notBefore();
        return backsOff || groups.waiting() > 0;
    }

    /** Returns how many trees from before the last loss are still pending, because a worker holds a tuple of them. */
    public int held() {
        return held;
    }

    public void report(Note note) {
        if (round == null || round.id != note.round() || !round.silent.contains(note.from())) {
            return;
        }
        round.silent.remove(note.from());
        Arrays.stream(note.roots()).forEach(round.found::add);
        if (round.silent.isEmpty()) {
            round.probes.addAll(spout.probe());
        }
    }

    /** Takes an acker's answer for a tree that is not pending, and reports whether that has ended a round. {@link #advance} must then follow. */
    public boolean answer(long root, long now) {
        if (round == null || !round.probes.contains(root)) {
            return false;
        }
        round.probes.remove(root);
        if (!round.probes.isEmpty()) {
            return false;
        }
        conclude(round, now);
        return true;
    }

    private void conclude(Round ended, long now) {
        round = null;
        patience = SHORTEST_PATIENCE;
        due = now;
        spout.resume();
        for (long root : ended.suspects) {
            if (!spout.isPending(root)) {
                continue;
            }
            if (ended.found.contains(root) && !spout.isDoomed(root)) {
                found.add(root);
            } else if (backoff.followsRepeat(now)) {
                groups.add(root);
            } else {
                backoff.noteFailure(now);
                spout.fail(root);
            }
        }
        if (unasked.isEmpty()) {
            held = found.size();
            due += pause + found.size() * PAUSE_PER_SUSPECT;
            pause = Math.min(2 * pause, LONGEST_PAUSE);
        }
    }

    /** Begins a round and fails a group if these are due, and returns when it must be called again. It must also follow each call of {@link #suspect}. */
    public long advance(long now) {
        return Math.min(advanceRounds(now), advanceGroups(now));
    }

    /** A replay cannot succeed during a further outage. Its end brings a loss, after which the rounds find these trees again. */
    private long advanceGroups(long now) {
        if (groups.waiting() == 0 || !Arrays.equals(mesh.members(), known)) {
            return NEVER;
        }
        if (groups.failDue(now, spout)) {
            backoff.noteFailure(now);
        }
        return groups.due();
    }

    private long advanceRounds(long now) {
        if (now < due) {
            return due;
        }
        if (round != null) {
            Arrays.stream(round.suspects).forEach(unasked::add);
            round = null;
            patience = Math.min(2 * patience, LONGEST_PATIENCE);
        }
        due = NEVER;
        long[] members = mesh.members();
        if (members == null) {
            return due; // This member reports a loss when it is settled again.
        }
        if (isOutdated) {
            if (Arrays.stream(known).anyMatch(member -> Arrays.binarySearch(members, member) < 0)) {
                backoff.noteReplacement(now, isPlanned);
            }
            known = members;
        }
        if (now < backoff.notBefore()) {
            due = backoff.notBefore();
            return due;
        }
        long[] suspects = nextSuspects();
        held = suspects.length == 0 ? 0 : held;
        if (suspects.length > 0 || spout.awaitsRound()) {
            round = new Round(random.getAsLong(), suspects, new HashSet<>(), new HashSet<>(), new HashSet<>());
            Arrays.stream(members).forEach(round.silent::add);
            mesh.broadcast(members, new Note(Note.Kind.ASK, mesh.self(), task, round.id, members, suspects));
            due = now + patience;
        }
        return due;
    }

    /** Takes the suspects of the next round, and drops those that have had their result. */
    private long[] nextSuspects() {
        if (isOutdated) {
            isOutdated = false;
            unasked = new ArrayDeque<>(spout.pending());
            found = new ArrayDeque<>();
        }
        long[] suspects = takeUnasked();
        if (suspects.length > 0) {
            return suspects;
        }
        unasked = found;
        found = new ArrayDeque<>();
        return takeUnasked();
    }

    private long[] takeUnasked() {
        LongStream.Builder taken = LongStream.builder();
        for (int count = 0; count < Note.MAX_ROOTS && !unasked.isEmpty(); ) {
            long root = unasked.remove();
            if (spout.isPending(root)) {
                taken.add(root);
                count++;
            }
        }
        return taken.build().toArray();
    }
}
