// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;

/**
 * A task's keyed state, in bytes. Reads see new changes over those of a commit in flight, over prepared ones, over committed ones.
 *
 * <p>Windowed bolts read from threads of their own, hence the locks; they cost little while nobody else wants them.
 */
final class TaskState implements AutoCloseable {
    static final int LONGEST_KEY = 32 << 10;
    static final int LONGEST_VALUE = 64 << 20;

    private final Definition definition;
    private final Session session;
    private Changes dirty = new Changes();
    private Changes inFlight; // null: no commit runs in the background
    private Changes prepared; // null: nothing is prepared
    private long txid; // of prepared
    private Runnable afterRollback;
    private final Deque<Committed> committed = new ArrayDeque<>(); // newest first

    /** Changes that the table may not show yet. */
    private record Committed(long number, Changes changes) {}

    TaskState(String socket, Definition definition, long wait, boolean remote, Expiry.Settings settings) {
        this.definition = definition;
        session = Expiry.open(socket, definition, wait, remote, settings);
        Session.Prepared handed = session.takePrepared();
        if (handed != null) {
            try {
                prepared = Changes.fromBatch(handed.batch());
            } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
                session.close();
                throw new StateException(StateException.Reason.MALFORMED, definition + ": what was prepared is damaged: " + e.getMessage(), e);
            }
            txid = handed.txid();
        }
    }

    /** The value of a key, null if there is none. */
    synchronized byte[] get(byte[] key) {
        return visible(stored(key));
    }

    /** Returns a stored value as the bolt sees it, or null if there is none or it has expired. */
    byte[] visible(byte[] stored) {
        if (stored == null || session.expiry() == null) {
            return stored;
        }
        synchronized (this) {
            return session.expiry().unexpired(stored, session);
        }
    }

    private byte[] stored(byte[] key) {
        long hash = XxHash64.hash(key);
        int change = dirty.find(hash, key);
        if (change != Changes.ABSENT) {
            return dirty.value(change);
        }
        change = inFlight == null ? Changes.ABSENT : inFlight.find(hash, key);
        if (change != Changes.ABSENT) {
            return inFlight.value(change);
        }
        if (prepared != null && (change = prepared.find(hash, key)) != Changes.ABSENT) {
            return prepared.value(change);
        }
        // The thread of a commit in flight may replace the reader.
        for (Reader reader = session.reader(); reader != null; reader = session.reader()) {
            try {
                if (!committed.isEmpty()) {
                    forget(reader);
                    for (Committed layer : committed) {
                        if ((change = layer.changes.find(hash, key)) != Changes.ABSENT) {
                            return layer.changes.value(change);
                        }
                    }
                }
                return reader.get(hash, key);
            } catch (Reader.Retired e) {
                session.again();
            } catch (Reader.Busy e) {
                break;
            }
        }
        return session.get(key);
    }

    /** Drops the changes that the table has by now. */
    private void forget(Reader reader) throws Reader.Retired {
        long applied = reader.applied();
        while (!committed.isEmpty() && committed.peekLast().number <= applied) {
            committed.removeLast();
        }
    }

    synchronized void put(byte[] key, byte[] value) {
        fits("key", key.length, LONGEST_KEY);
        Expiry expiry = session.expiry();
        fits("value", value.length, expiry == null ? LONGEST_VALUE : LONGEST_VALUE - Expiry.SIZE);
        dirty.put(XxHash64.hash(key), key, expiry == null ? value : expiry.withDeadline(value));
    }

    synchronized void delete(byte[] key) {
        if (key.length <= LONGEST_KEY) { // a longer one is not there
            dirty.delete(XxHash64.hash(key), key);
        }
    }

    boolean expires() {
        return session.expiry() != null;
    }

    /** Returns one of the state's own records. Turning on a time to live gives it a deadline like any entry's, which is removed here. */
    synchronized byte[] readRecord(byte[] key) {
        byte[] stored = stored(key);
        if (stored == null || !expires()) {
            return stored;
        }
        byte[] value = Arrays.copyOf(stored, stored.length - Expiry.SIZE);
        if (!Arrays.equals(stored, Expiry.forever(value))) {
            writeRecord(key, value);
        }
        return value;
    }

    /** Commits a record that never expires, and leaves all other changes as they are. */
    synchronized void writeRecord(byte[] key, byte[] value) {
        Changes change = new Changes();
        change.put(XxHash64.hash(key), key, expires() ? Expiry.forever(value) : value);
        keep(session.write(change), change);
    }

    /** Has the server record a gap, because the task is about to delete content that it cannot restore. */
    synchronized void emptying() {
        session.reportGap(Connection.EMPTYING);
    }

    /** Has the server record a gap, because the task goes on without storing anything more. */
    synchronized void abandoning() {
        session.reportGap(Connection.ABANDONING);
    }

    /** Deletes all entries in one commit. A prepared checkpoint loses its changes, but can still be committed. */
    synchronized void clear() {
        emptying();
        if (prepared != null) {
            prepared = null;
            prepare(txid);
        }
        entries().forEachRemaining(entry -> delete(entry.key()));
        commitNow();
    }

    private void fits(String what, int length, int longest) {
        if (length > longest) {
            throw new StateException(StateException.Reason.TOO_LARGE,
                    definition + ": a " + what + " of " + length + " bytes; " + longest + " are allowed");
        }
    }

    /** Makes the changes durable under a number, with what was prepared and not committed before. */
    synchronized void prepare(long txid) {
        Changes all = dirty;
        if (prepared != null) {
            all = Changes.like(prepared);
            all.merge(prepared);
            all.merge(dirty);
        }
        session.prepare(txid, all);
        prepared = all;
        this.txid = txid;
        dirty = Changes.like(all);
    }

    synchronized boolean hasChanges() {
        return !dirty.isEmpty();
    }

    synchronized boolean isPrepared() {
        return prepared != null;
    }

    /** Sets an action that follows the rollback of the prepared changes. It is dropped if they are committed. */
    synchronized void afterRollback(Runnable action) {
        afterRollback = action;
    }

    /** Makes for good what was prepared under a number. */
    synchronized void commit(long txid) {
        long number = session.commit(txid);
        if (prepared != null && this.txid == txid) {
            keep(number, prepared);
            prepared = null;
            afterRollback = null;
        }
    }

    /** Makes the changes for good. What is prepared stays so. */
    synchronized void commitNow() {
        long number = session.write(dirty);
        keep(number, dirty);
        dirty = Changes.like(dirty);
    }

    /** Sets the changes apart, and returns what commits them. Another thread runs that while reads and changes go on, but no other commit. */
    synchronized Runnable beginCommit() {
        if (inFlight != null) {
            throw new IllegalStateException(definition + ": the previous commit has not succeeded");
        }
        Changes changes = dirty;
        inFlight = changes;
        dirty = Changes.like(changes);
        return () -> endCommit(session.write(changes));
    }

    private synchronized void endCommit(long number) {
        keep(number, inFlight);
        inFlight = null;
    }

    /** Remembers changes until the table has them. The server itself has them at once. */
    private void keep(long number, Changes changes) {
        Reader reader = session.reader();
        if (reader == null) {
            committed.clear();
            return;
        }
        try {
            forget(reader); // here too: a bolt may never read
        } catch (Reader.Retired e) {
            // the next read opens anew
        }
        if (!changes.isEmpty()) {
            committed.addFirst(new Committed(number, changes));
        }
    }

    /** Drops what is prepared and what is not yet prepared. */
    synchronized void rollback() {
        session.rollback();
        dirty = new Changes();
        prepared = null;
        if (afterRollback != null) {
            afterRollback.run();
        }
    }

    /** Yields every key once, with the value that it has at some time during the iteration. */
    synchronized Iterator<Entry> entries() {
        return new Entries(this, uncommitted());
    }

    /** Returns a copy of the changes that the server's pages may lack. */
    synchronized Changes uncommitted() {
        Changes over = new Changes(); // the server's answers have all that is committed
        if (prepared != null) {
            over.merge(prepared);
        }
        if (inFlight != null) {
            over.merge(inFlight);
        }
        over.merge(dirty);
        return over;
    }

    /** A key and its value. */
    record Entry(byte[] key, byte[] value) {}

    synchronized Body page(long cursor, int bytes) {
        return session.iterate(cursor, bytes);
    }

    @Override
    public synchronized void close() {
        session.close();
    }
}
