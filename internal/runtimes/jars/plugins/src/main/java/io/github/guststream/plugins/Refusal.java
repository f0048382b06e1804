// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

/** A failure whose message is written for operators, and reaches the daemon unchanged. */
final class Refusal extends Exception {
    private static final long serialVersionUID = 1;

    Refusal(String message) {
        super(message);
    }

    Refusal(String message, Throwable cause) {
        super(message, cause);
    }
}
