// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.codec.CodecException;
import java.util.List;
import java.util.stream.Collectors;

/** Says why a field cannot be kept, and what to do about it. {@link #describe} adds the bolt. */
final class FieldException extends RuntimeException {
    static final String OR_DROP = " or set " + FieldSettings.ON_CHANGE + ": drop to ";
    static final String REVERT = "The stored state is untouched. Submit the previous version," + OR_DROP + "start the bolt with empty state.";
    static final String SHRINK = "Keep large data in a plain HashMap and name that in " + FieldSettings.KEY + ", or give the bolt more tasks.";

    final String path;
    private final String remedy;

    FieldException(String path, String reason, String remedy) {
        super(reason, null, false, false);
        this.path = path;
        this.remedy = remedy;
    }

    /** Takes a FieldException or a CodecException. */
    static FieldException of(RuntimeException cause) {
        if (!(cause instanceof CodecException e)) {
            return (FieldException) cause;
        }
        return new FieldException(e.field(), e.getMessage(), switch (e.problem()) {
            case CHANGED_CLASS -> REVERT;
            case TOO_LARGE -> SHRINK;
            case CHANGED_BY_WRITING -> "Let that method change nothing, or name only the bolt's other fields in " + FieldSettings.KEY + ".";
            default -> "Remove the field from " + FieldSettings.KEY + ", or name only those of its own fields that hold data, as in field.part.";
        });
    }

    /** Adds to the remedy how to drop only some fields. */
    FieldException orDrop(String component, List<String> paths) {
        String entries = paths.stream().map(other -> '"' + component + "/" + other + '"').collect(Collectors.joining(",", "[", "]"));
        return withRemedy(remedy + " To keep the other fields, submit with -c '" + FieldSettings.REMOVED + "=" + entries + "' instead.");
    }

    FieldException withRemedy(String other) {
        return new FieldException(path, getMessage(), other);
    }

    String describe(String component) {
        return "Bolt " + component + (path == null || path.isEmpty() ? "" : ", field " + path) + ": " + getMessage() + ". " + remedy;
    }
}
