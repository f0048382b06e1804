// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

/** Whether a worker has run out of work. */
public enum Stall {
    NONE,
    /** It has, but the acks of a commit in flight will bring more. Another commit at once would cover only a few tuples. */
    UNTIL_COMMIT,
    /** It has, and no commit is in flight. */
    FINAL
}
