// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.trident;

import io.github.guststream.internal.codec.CodecException;

/** The message that users see among a component's errors. It has no stack trace, because the cause is not in the code that noticed it. */
final class TridentStateError extends RuntimeException {
    static final String REVERT = "The stored state is untouched. Submit the previous version, or set gust.state.on.change: drop to start with empty state.";
    static final String UNSTORABLE = "The stored state is untouched. Keep only data in its keys and values, or remove " + TridentBolt.KEY + ".";
    static final String SHRINK = "The stored state is untouched. Use smaller keys and values, or remove " + TridentBolt.KEY + ".";
    static final String DAMAGED = "Kill the topology, and import an export with gust state import --force, "
            + "or remove the state with gust state rm TOPOLOGY --all-machines.";

    TridentStateError(String message) {
        super(message, null, false, false);
    }

    TridentStateError(String state, String reason, String remedy) {
        this("Trident state " + state + ": " + reason + ". " + remedy);
    }

    static TridentStateError of(String state, CodecException cause) {
        return new TridentStateError(state, cause.getMessage(), switch (cause.problem()) {
            case CHANGED_CLASS -> REVERT;
            case TOO_LARGE -> SHRINK;
            case CONCURRENT_CHANGE -> "The stored state is untouched. Do not change a value after the state has emitted it.";
            default -> UNSTORABLE;
        });
    }
}
