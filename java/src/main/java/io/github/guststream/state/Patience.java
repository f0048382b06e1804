// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.state;

import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides how long a session's call waits. It gives up when neither an answer nor any progress has come for the session's wait. */
final class Patience {
    private static final Logger LOG = LoggerFactory.getLogger(Patience.class);
    private static final long LOG_PAUSE = TimeUnit.SECONDS.toNanos(5);
    /** How long after its last message the server still counts as running. */
    private static final long ALIVE_FOR = TimeUnit.SECONDS.toNanos(2);

    private final Definition definition;
    private final String socket;
    private final long wait;
    /** The steps of the last notice that showed progress. */
    private long steps;

    // These describe the call in progress. Times are those of System.nanoTime.
    private long deadline;
    private long heard;
    private long logged;
    private boolean full;
    private String progress;
    private String refusal;

    Patience(Definition definition, String socket, long wait) {
        this.definition = definition;
        this.socket = socket;
        this.wait = wait;
    }

    /** Begins a call, and returns the time. */
    long begin() {
        long now = System.nanoTime();
        deadline = now + wait;
        heard = now - ALIVE_FOR;
        logged = now;
        full = false;
        progress = "";
        refusal = "see the supervisor's log";
        return now;
    }

    /** Returns the nanoseconds that the call may still wait. */
    long left() {
        return deadline - System.nanoTime();
    }

    /** Handles a notice from the server. Its steps change whenever the work that it describes has advanced. */
    void noticed(long newSteps, String description) {
        heard = System.nanoTime();
        progress = description;
        if (newSteps == 0 || newSteps == steps) {
            return;
        }
        steps = newSteps;
        deadline = heard + wait;
        if (heard - logged >= LOG_PAUSE) {
            logged = heard;
            LOG.warn("{}: waiting, {}", definition, description);
        }
    }

    /** Notes that the state is not ready. */
    void refused(StateException why) {
        heard = System.nanoTime();
        refusal = why.getMessage();
    }

    /** Notes that the machine has no room, which postpones the deadline. */
    void full(StateException why) {
        refused(why);
        deadline = heard + wait;
        if (!full) {
            full = true;
            LOG.warn("{}: waiting until the machine has room: {}", definition, refusal);
        }
    }

    /** Returns the error of a call whose deadline has passed, given that of its last attempt. */
    StateException expired(Exception last) {
        String seconds = TimeUnit.NANOSECONDS.toSeconds(wait) + " s";
        String text = "no answer of the state server at " + socket + " within " + seconds + ": " + last.getMessage();
        if (System.nanoTime() - heard < ALIVE_FOR) {
            String detail = progress.isEmpty() ? "" : " (" + progress + ")";
            text = "the state server is running, but the call has made no progress for " + seconds + detail + ": " + refusal;
        }
        return new StateException(StateException.Reason.AWAY, definition + ": " + text, last);
    }
}
