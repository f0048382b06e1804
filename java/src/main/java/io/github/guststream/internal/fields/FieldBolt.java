// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.analysis.Finding;
import io.github.guststream.internal.codec.CodecException;
import io.github.guststream.internal.fast.ExecutorCommits;
import io.github.guststream.internal.store.Store;
import io.github.guststream.internal.storm.ForwardingBolt;
import io.github.guststream.state.InternalStore;
import io.github.guststream.state.StateException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import org.apache.storm.task.IBolt;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a bolt whose fields are kept. It encodes them between calls of {@code execute}, and goes on while that commit is in flight. An ack is passed on
 * when a commit is durable that was encoded after it. One commit is in flight at a time, so the acks stay in order.
 *
 * <p>A commit that fails ends the worker. Its acks are never sent, so the next worker starts from the previous commit and gets the tuples again.
 */
public final class FieldBolt extends ForwardingBolt implements ExecutorCommits.Task {
    private static final Logger LOG = LoggerFactory.getLogger(FieldBolt.class);
    /** How many mutable values of each map a commit compares with their stored bytes, while tuples arrive and afterwards. */
    private static final int BUSY_COMPARISONS = 4;
    private static final int IDLE_COMPARISONS = 1000;

    /** What a task needs from its worker. */
    record Environment(BiFunction<Map<String, Object>, TopologyContext, Store> stores, BiFunction<Object, Receivers, List<FieldChoice>> choices,
            LongSupplier clock, CacheBudget budget) {}

    /** A commit in flight, with the number of the collector's held outcomes that it covers, and the number of trees that wait for it. */
    private record Flight(CompletableFuture<Void> durable, int held, int trees) {}

    private final String component;
    private final FieldSettings settings;
    private final Environment environment;
    private final Backlog backlog = new Backlog();
    private HoldingCollector acks;
    private Warnings warnings;
    private PendingLimit limit;
    private CommitPace pace;
    private Thread executor;
    private int taskIndex;
    private ExecutorCommits commits;
    /** It is null unless a commit is in flight. */
    private Flight flight;
    /** It is null if the bolt runs as on Storm. */
    private FieldState state;
    private boolean executed;
    /** It stays set if {@code execute} throws, which may leave the fields half changed. */
    private boolean executing;
    private boolean hadInput;
    private boolean hadUnanchoredInput;
    private long compared;

    FieldBolt(IBolt bolt, String component, FieldSettings settings, Environment environment) {
        super(bolt);
        this.component = component;
        this.settings = settings;
        this.environment = environment;
    }

    public static IBolt around(IBolt bolt, String component, FieldSettings settings) {
        return new FieldBolt(bolt, component, settings, new Environment(
                (conf, context) -> InternalStore.open(FieldState.PART, FieldState.ENCODER, conf, context),
                (user, receivers) -> Selection.choose(user, component, settings, receivers.cache(), receivers), System::nanoTime, CacheBudget.OF_WORKER));
    }

    @Override
    public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector collector) {
        executor = Thread.currentThread();
        taskIndex = context == null ? 0 : context.getThisTaskIndex();
        warnings = new Warnings(component, conf, collector);
        Object user = Selection.userBolt(bolt);
        boolean hasStoredState = conf.get(FieldSettings.STORED) instanceof List<?> stored && stored.contains(component);
        List<FieldChoice> choices = choose(user, conf, hasStoredState,
                context == null ? Receivers.UNKNOWN : new Receivers(context.getRawTopology(), component, FindingsCache.of(conf, context)));
        if (choices.isEmpty()) {
            if (hasStoredState) {
                warnings.leftBehind();
            }
            bolt.prepare(conf, context, collector);
            return;
        }
        commits = ExecutorCommits.current();
        acks = new HoldingCollector(collector, commits.worker());
        bolt.prepare(conf, context, acks);
        try {
            // A helper that the configuration has switched off has no fields to keep.
            List<FieldChoice> present = choices.stream().filter(choice -> !settings.auto() || FieldPath.hasOwner(user, choice.path())).toList();
            state = new FieldState(component, user, present, () -> environment.stores.apply(conf, context), environment.budget, warnings,
                    FieldSettings.version(conf));
        } catch (FieldException | CodecException e) {
            cannotKeep(e);
            return;
        }
        try {
            state.restore(settings.dropOnChange(), FieldSettings.droppable(conf, component));
        } catch (FieldException | CodecException e) {
            throw fatal(e); // Even with auto, a bolt must not start from zero beside its stored state.
        }
        if (commits.worker() == null && ExecutorCommits.maxWaiting(conf) > 0) {
            LOG.warn("{} has no effect in this worker, because the fast path is off.", ExecutorCommits.MAX_WAITING);
        }
        limit = PendingLimit.of(conf, context, commits.worker() != null);
        pace = new CommitPace(environment.clock.getAsLong(), limit.halfShare());
        commits.tasks.add(this);
        commit(0);
        land();
    }

    /** Returns no choices if none is selected and none can have been stored. */
    private List<FieldChoice> choose(Object user, Map<String, Object> conf, boolean hasStoredState, Receivers receivers) {
        try {
            List<FieldChoice> choices = environment.choices.apply(user, receivers);
            if (hasStoredState || choices.stream().anyMatch(choice -> choice.history().selects(FieldSettings.version(conf)))) {
                return choices;
            }
            Finding objection = choices.isEmpty() ? null : choices.get(0).history().objection();
            if (objection != null && objection.isRefused()) {
                throw Selection.refusalOf(objection);
            }
            return List.of();
        } catch (FieldException e) {
            if (!settings.auto()) {
                throw fatal(e);
            }
            if (conf.get(FieldSettings.KEY) instanceof Map<?, ?>) {
                warnings.skipped(e);
            }
            LOG.info(e.withRemedy("None of its fields is kept.").describe(component));
            return List.of();
        }
    }

    @Override
    public void execute(Tuple tuple) {
        if (state == null) {
            bolt.execute(tuple);
            return;
        }
        observe(tuple);
        executed = true;
        compared = 0;
        executing = true;
        try {
            bolt.execute(tuple);
        } catch (CodecException e) {
            throw fatal(e);
        } catch (RuntimeException | Error e) {
            if (state.wasRestored()) {
                warnings.crashedWithRestoredState(e, state.paths(), taskIndex);
            }
            throw e;
        }
        executing = false;
        state.showSizes();
        if (state.isCrowded()) {
            land();
            commit(BUSY_COMPARISONS);
        }
        commits.afterTuple(environment.clock.getAsLong());
    }

    @Override
    public void betweenTuples(long now) {
        if (flight != null) {
            if (flight.durable.isDone() || pace.isTooFarAhead(now)) {
                land();
            }
        } else if (state != null && isDue(now)) {
            commit(BUSY_COMPARISONS);
        }
    }

    private boolean isDue(long now) {
        return acks.isWaiting() ? delay(now, false) <= 0 : executed && pace.isDue(now);
    }

    private long delay(long now, boolean stalled) {
        return pace.delay(now, acks.acks(), acks.trees(), stalled);
    }

    private void observe(Tuple tuple) {
        boolean nothingNew = hadInput && HoldingCollector.isAnchored(tuple);
        if (hadUnanchoredInput || nothingNew || Utils.isSystemId(tuple.getSourceComponent())) {
            return;
        }
        hadInput = true;
        InternalStore.inputArrived();
        if (!HoldingCollector.isAnchored(tuple)) {
            hadUnanchoredInput = true;
            warnings.unanchored(state.paths(), tuple.getSourceComponent());
        }
    }

    @Override
    public boolean holdsAcks() {
        return acks.isWaiting();
    }

    @Override
    public boolean hasCommitInFlight() {
        return flight != null;
    }

    @Override
    public long delay() {
        return flight == null && acks.isWaiting() ? delay(environment.clock.getAsLong(), commits.hasStalled()) : Long.MAX_VALUE;
    }

    @Override
    public boolean idle() {
        if (state == null) {
            return false;
        }
        if (flight == null) {
            commitIfDue(environment.clock.getAsLong());
        }
        if (flight == null || !flight.durable.isDone()) {
            return false;
        }
        boolean acked = flight.held + flight.trees > 0;
        land();
        return acked;
    }

    private void commitIfDue(long now) {
        if (acks.isWaiting()) {
            if (delay(now, commits.hasStalled()) <= 0) {
                commit(BUSY_COMPARISONS);
            }
        } else if (!executed && pace.isAuditDue(now)) {
            audit(now);
        } else if (pace.isDue(now) && (executed || compared < state.mutableValues())) {
            compared += IDLE_COMPARISONS;
            commit(IDLE_COMPARISONS);
        }
    }

    /** Commits although no tuple has come since the last commit. Any change of the snapshot is then another thread's. */
    private void audit(long now) {
        FieldState audited = state;
        StoredSnapshot.Version before = audited.snapshot();
        commit(IDLE_COMPARISONS);
        if (flight != null) {
            audited.changedSince(before).forEach(path -> warnings.otherThread(path, null));
        }
        pace.audited(now, audited.encodingNanos());
    }

    /** Begins a commit, unless the fields cannot be encoded. None may be in flight. */
    private void commit(int comparisons) {
        int trees = acks.trees();
        int held = acks.seal();
        long start = environment.clock.getAsLong();
        acks.expectBacklog(backlog.expected(start, trees));
        try {
            if (executed && pace.takeCostNote(start)) {
                state.noteCosts();
            }
            flight = new Flight(state.commit(comparisons).thenRun(acks::releaseTrees), held, trees);
        } catch (CodecException | FieldException e) {
            if (e instanceof CodecException failure && failure.problem() == CodecException.Problem.CONCURRENT_CHANGE && !settings.auto()) {
                warnings.otherThread(failure.field(), null);
                long now = environment.clock.getAsLong();
                pace.began(now, now - start, commits.tasks.size());
            } else {
                cannotKeep(e);
            }
            return;
        } catch (StateException e) {
            // Storm ends an executor with an interrupt, and takes any other cause for a crash.
            throw e.reason() == StateException.Reason.INTERRUPTED ? new IllegalStateException(new InterruptedException(e.getMessage())) : e;
        }
        flight.durable.whenComplete((done, failure) -> LockSupport.unpark(executor));
        executed = false;
        long encoded = environment.clock.getAsLong();
        backlog.encoded(start, encoded);
        pace.began(encoded, state.encodingNanos(), commits.tasks.size());
        warnings.afterCommit(state);
    }

    /** Waits for the commit in flight, if there is one, and passes on its acks. */
    private void land() {
        if (flight == null) {
            return;
        } else if (flight.durable.isDone()) {
            awaitFlight();
        } else {
            commits.await(this::awaitFlight);
        }
        Flight landed = flight;
        flight = null;
        pace.ended(environment.clock.getAsLong(), executed);
        if (landed.trees > 0 && landed.trees >= limit.halfShareOfAll()) {
            commits.boundBy(pace.duration());
        }
        acks.release(landed.held);
    }

    private void awaitFlight() {
        try {
            flight.durable.get();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e.getCause());
        }
    }

    /** Ends the worker if the user has named the fields. A bolt that {@code auto} has chosen goes on without field state, unless the attempt has changed it. */
    private void cannotKeep(RuntimeException cause) {
        boolean hasChanged = cause instanceof CodecException failure && failure.problem() == CodecException.Problem.CHANGED_BY_WRITING;
        if (!settings.auto() || hasChanged) {
            throw fatal(cause);
        }
        warnings.abandoned(FieldException.of(cause));
        if (state != null) {
            state.abandon();
            state = null;
        }
        acks.stopHolding();
    }

    private FieldStateError fatal(RuntimeException cause) {
        executing = true; // Nothing more may be committed.
        return new FieldStateError(FieldException.of(cause).describe(component));
    }

    /** Commits what unanchored tuples and kept references have changed. What the bolt's own cleanup does to its fields is not stored. */
    @Override
    public void cleanup() {
        // Storm waits only briefly for the executor's thread. Tuples whose acks are held come again, so their effect is better left out.
        boolean atRest = state != null && pace != null && (executor == Thread.currentThread() || !executor.isAlive()) && !executing;
        try {
            if (atRest && (hadUnanchoredInput || !acks.isWaiting() || state.mutableValues() > 0)) {
                if (flight != null) {
                    flight.durable.join();
                }
                state.commit(Integer.MAX_VALUE).join();
            }
        } catch (CompletionException | StateException | CodecException | FieldException e) {
            LOG.warn("Bolt {} could not commit its fields once more before it ended: {}", component, e.getMessage());
        }
        bolt.cleanup();
        if (atRest) {
            state.close();
        }
    }
}
