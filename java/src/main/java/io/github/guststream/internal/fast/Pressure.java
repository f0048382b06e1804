// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

/** What the messages that wait for another worker demand of an executor that sends to one of its tasks. */
enum Pressure {
    NONE,
    /** The executor takes no further input. */
    PAUSE,
    /** This worker keeps all that it may, so the emitting thread waits too. */
    WAIT,
    /** The same holds after a crash. Only an executor's own thread waits, and the tuples of any other thread are dropped. */
    WAIT_OR_DROP
}
