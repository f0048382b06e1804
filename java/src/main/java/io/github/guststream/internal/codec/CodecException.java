// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

/** Says why a value cannot be encoded or decoded. The message is a clause, to which callers add the bolt and the next step. */
public final class CodecException extends RuntimeException {
    /** The causes that call for different remedies. */
    public enum Problem {
        /** The value reaches an object that cannot be stored. */
        UNSUPPORTED,
        /** A class no longer fits what is stored. */
        CHANGED_CLASS,
        /** The bytes cannot be decoded. */
        UNREADABLE,
        /** Another thread changed the value while it was being encoded. */
        CONCURRENT_CHANGE,
        /** The serialization method of one of its classes has changed the value. */
        CHANGED_BY_WRITING,
        /** The encoded value exceeds the limit of a state's values. */
        TOO_LARGE
    }

    private final Problem problem;
    private String field;

    CodecException(Problem problem, String message) {
        this(problem, message, null);
    }

    CodecException(Problem problem, String message, Throwable cause) {
        super(message, cause);
        this.problem = problem;
    }

    static CodecException damaged(String what) {
        return new CodecException(Problem.UNREADABLE, "its stored bytes are damaged, or come from a newer gust (" + what + ")");
    }

    public Problem problem() {
        return problem;
    }

    /** Returns the bolt's field in which the problem was found, or null. */
    public String field() {
        return field;
    }

    /** Names the bolt's field, unless one is named already. */
    public CodecException in(String path) {
        if (field == null) {
            field = path;
        }
        return this;
    }
}
