// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

/** The four messages that Storm's ackers take. */
interface Ackers {
    void init(int spoutTask, long root, long edges);

    void ack(long root, long edges);

    void fail(long root);

    void resetTimeout(long root);
}
