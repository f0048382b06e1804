// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

/** The kinds of reasons for the verdict on a field. */
public enum Cause {
    /** The field holds data that can be stored. */
    STATE,
    /** The field serves as a local variable. */
    TEMPORARY,
    /** The field reaches only logs and metrics, or nothing reads it. */
    STATISTIC,
    /** The field holds only tools, such as metrics and formatters. */
    TOOLS,
    /** The field holds a library's client, which {@code prepare} builds again. */
    CLIENT,
    /** The field follows Storm's keyed state. */
    KEYED_STATE,
    OTHER_THREAD,
    /** The analysis cannot rule out that the field changes, and has not seen it do so. */
    UNSEEN_CHANGE,
    /** The field holds a reading of {@code System.nanoTime}. */
    CLOCK,
    /** The field's content belongs to one worker, as a tuple, a thread, a lambda or a static object does. */
    WORKER_BOUND,
    /** The field guards a lazy set-up, or such a set-up assigns it. */
    SET_UP,
    /** The field holds an iterator or a like object that {@code execute} advances. */
    CURSOR,
    /** The field holds an object that no commit could encode. */
    UNSTORABLE,
    /** The field cannot be kept, and can influence a selected field or an emit. */
    NEEDED;

    /** Reports whether a result can be lost with a field that has this cause and is not kept. */
    boolean mayHoldResults() {
        return switch (this) {
            case TEMPORARY, STATISTIC, TOOLS, CLIENT, KEYED_STATE, CLOCK -> false;
            default -> true;
        };
    }
}
