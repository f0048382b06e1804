// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.notice;

/**
 * Something that users should know, and that is no error. A worker can reach them only through a component's errors, so it goes that way.
 * Nimbus recognizes the beginning of its text (Go's package fieldstate), and shows it as a problem instead.
 */
public final class Notice extends RuntimeException {
    private final String kind;

    private Notice(String kind, String message) {
        super(message, null, false, false);
        this.kind = kind;
    }

    /** Says what weakens the guarantee. */
    public static Notice ofWeakness(String message) {
        return new Notice("notice", message);
    }

    /** Says that state approaches the limit of a snapshot or of the heap. */
    public static Notice ofGrowth(String message) {
        return new Notice("large", message);
    }

    /** Names the stored state with which a bolt has just crashed. */
    public static Notice ofRestoredState(String message) {
        return new Notice("restored", message);
    }

    /** Says why a task waits for an operator. The text begins with the name of the flag that lets it go on. */
    public static Notice ofHalt(String message) {
        return new Notice("halted", message);
    }

    /** Names what a regional spout reads. Go's package kafkaspout has the form of the text. */
    static Notice ofSource(String message) {
        return new Notice("source", message);
    }

    @Override
    public String toString() {
        return "gust " + kind + ": " + getMessage();
    }
}
