// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One opening of a state, over as many connections as it takes. Calls to the server take turns, and {@link #reader} waits for none. */
final class Session implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Session.class);
    private static final long FIRST_PAUSE = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long LONGEST_PAUSE = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long FULL_PAUSE = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long QUIET = TimeUnit.MILLISECONDS.toNanos(100); // what a restart may take before the log has a line on it

    private final String socket;
    private final Definition definition;
    private final long wait;
    private final Expiry expiry; // null without a time to live
    private final Patience patience;
    /** Held during a call. It guards the remaining fields. */
    private final ReentrantLock turn = new ReentrantLock();
    private long id;
    private Connection connection;
    private Arena arena;
    private volatile Reader reader; // null: reads go through the server
    private boolean remote;
    private long commit;
    private Prepared prepared;

    /** The batch that an earlier session has prepared. */
    record Prepared(long txid, byte[] batch) {}

    /** What is asked of the server; it may be asked twice. */
    private interface Question<T> {
        T ask(Connection connection) throws IOException;
    }

    Session(String socket, Definition definition, long wait, boolean remote, Expiry expiry) {
        this.expiry = expiry;
        this.socket = socket;
        this.definition = definition;
        this.wait = wait;
        this.remote = remote;
        patience = new Patience(definition, socket, wait);
        until(connection -> null);
        settle();
    }

    /** Waits until the table shows what was committed before. */
    private void settle() {
        long deadline = System.nanoTime() + wait;
        while (reader != null) {
            try {
                if (reader.applied() >= commit) {
                    return;
                }
            } catch (Reader.Retired e) {
                again();
                continue;
            }
            if (deadline - System.nanoTime() <= 0) {
                throw new StateException(StateException.Reason.AWAY, definition + ": commit " + commit + " is not in the table after " + seconds());
            }
            pause(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    Expiry expiry() {
        return expiry;
    }

    Reader reader() {
        return reader;
    }

    /** The batch that the session before had prepared when this one began, or null; told once. */
    Prepared takePrepared() {
        Prepared taken = prepared;
        prepared = null;
        return taken;
    }

    /** Opens anew, after the arena was given up. */
    void again() {
        takeTurn();
        try {
            drop();
            until(connection -> null);
        } finally {
            turn.unlock();
        }
    }

    void prepare(long txid, Changes changes) {
        int length = changes.batchLength();
        until(connection -> connection.call(Connection.PREPARE, begin().int64(txid).number(length), changes, patience));
    }

    long commit(long txid) {
        return until(connection -> connection.call(Connection.COMMIT, begin().int64(txid), patience)).int64();
    }

    long write(Changes changes) {
        int length = changes.batchLength();
        return until(connection -> connection.call(Connection.WRITE, begin().number(length), changes, patience)).int64();
    }

    void rollback() {
        until(connection -> connection.call(Connection.ROLLBACK, begin(), patience));
    }

    /** Has a gap recorded by one of the requests for that. */
    void reportGap(int request) {
        try {
            until(connection -> connection.call(request, begin(), patience));
        } catch (StateException e) {
            if (e.reason() != StateException.Reason.MALFORMED) {
                throw e;
            }
            LOG.warn("{}: the state server is too old to record a gap", definition);
        }
    }

    /** Asks the server for a key's value; null if there is none. */
    byte[] get(byte[] key) {
        Body answer = until(connection -> connection.call(Connection.GET, begin().bytes(key), patience));
        boolean found = answer.int8() != 0;
        byte[] value = answer.bytes();
        return found ? value : null;
    }

    /** Asks for the entries of whole segments: next cursor, count, keys and values. */
    Body iterate(long cursor, int bytes) {
        return until(connection -> connection.call(Connection.ITERATE, begin().int64(cursor).int32(bytes), patience));
    }

    /** Sends a request, whose fields follow the session's id, and returns its answer. */
    Body call(int type, UnaryOperator<Body> fields) {
        return until(connection -> connection.call(type, fields.apply(begin()), patience));
    }

    private Body begin() {
        return new Body().int64(id);
    }

    @Override
    public void close() {
        turn.lock();
        try {
            drop();
            reader = null;
            arena = null;
        } finally {
            turn.unlock();
        }
    }

    private void takeTurn() {
        try {
            if (!turn.tryLock()) {
                turn.lockInterruptibly();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StateException(StateException.Reason.INTERRUPTED, definition + ": interrupted while waiting for the state server", e);
        }
    }

    private <T> T until(Question<T> question) {
        takeTurn();
        try {
            return repeat(question);
        } finally {
            turn.unlock();
        }
    }

    /**
     * Asks until the server answers, for as long as a call may wait. A full machine is waited for without a limit, because an exception
     * would only restart the worker, which would find it just as full.
     */
    private <T> T repeat(Question<T> question) {
        long start = patience.begin();
        long pause = FIRST_PAUSE;
        boolean told = false;
        while (true) {
            Exception away;
            try {
                if (connection == null) {
                    connect();
                }
                T answer = question.ask(connection);
                if (told) {
                    LOG.warn("{}: the wait for the state server is over after {} ms", definition, (System.nanoTime() - start) / 1_000_000);
                }
                return answer;
            } catch (ClosedByInterruptException e) {
                drop();
                throw new StateException(StateException.Reason.INTERRUPTED, definition + ": interrupted while waiting for the state server", e);
            } catch (IOException e) {
                away = e;
            } catch (StateException e) {
                if (e.reason() == StateException.Reason.NO_ROOM) {
                    patience.full(e);
                    told = true;
                    pause(FULL_PAUSE);
                    continue;
                }
                if (e.reason() != StateException.Reason.NOT_READY) {
                    throw e.getMessage().startsWith("state of ") ? e : new StateException(e.reason(), definition + ": " + e.getMessage(), e);
                }
                patience.refused(e);
                away = e;
            }
            drop();
            long left = patience.left();
            if (left <= 0) {
                throw patience.expired(away);
            }
            if (!told && System.nanoTime() - start > QUIET) {
                told = true;
                LOG.warn("{}: waiting for the state server at {}: {}", definition, socket, away.toString());
            }
            pause(Math.min(pause, left));
            pause = Math.min(2 * pause, LONGEST_PAUSE);
        }
    }

    private String seconds() {
        return TimeUnit.NANOSECONDS.toSeconds(wait) + " s";
    }

    private void pause(long ns) {
        LockSupport.parkNanos(ns);
        if (Thread.currentThread().isInterrupted()) {
            throw new StateException(StateException.Reason.INTERRUPTED, definition + ": interrupted while waiting for the state server");
        }
    }

    /** Opens the state, the first time or again. */
    private void connect() throws IOException {
        Connection opening = new Connection(socket, patience);
        try {
            Body open = new Body().text(definition.topology()).text(definition.owner()).text(definition.component())
                    .int32(definition.task()).int32(definition.tasks()).int32(definition.shards()).text(definition.encoder()).int64(id);
            Body answer = opening.call(Connection.OPEN, expiry == null ? open : expiry.announce(open), patience);
            long session = answer.int64();
            String path = answer.text();
            long arenaId = answer.int64();
            long descriptor = answer.int64();
            long namespace = answer.int64();
            commit = answer.int64();
            if (answer.int8() != 0 && id == 0) {
                prepared = new Prepared(answer.int64(), answer.bytes());
            }
            map(path, arenaId, descriptor, namespace);
            id = session;
        } catch (IOException | RuntimeException e) {
            opening.close();
            throw e;
        }
        connection = opening;
    }

    private void map(String path, long arenaId, long descriptor, long namespace) throws IOException {
        reader = null;
        if (remote || path.isEmpty()) { // A state that is being loaded has no table yet.
            return;
        }
        try {
            arena = Arena.open(path, arenaId);
            reader = new Reader(arena, descriptor, namespace);
        } catch (NoSuchFileException e) {
            throw e; // the server is being started again
        } catch (IOException | RuntimeException e) {
            LOG.warn("{}: reads go through the state server, for its arena cannot be read: {}", definition, e.toString());
            remote = true;
        }
    }

    private void drop() {
        if (connection != null) {
            try {
                connection.close();
            } catch (IOException e) {
                LOG.debug("close a connection that was of no use any more", e);
            }
            connection = null;
        }
    }
}
