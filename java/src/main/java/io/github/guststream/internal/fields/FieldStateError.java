// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

/** The message that users see among a component's errors. It has no stack trace, because the cause is not in the code that noticed it. */
final class FieldStateError extends RuntimeException {
    FieldStateError(String message) {
        super(message, null, false, false);
    }
}
