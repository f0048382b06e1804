// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.Map;

/** Runs the plug-ins of one kind. Its methods are called from one thread. */
interface Service {
    /** Answers a call with a value that {@link Json#write} accepts. */
    Object call(String method, Map<String, Object> body) throws Exception;

    /** Is called once, when the daemon stops. */
    default void cleanup() {
    }
}
