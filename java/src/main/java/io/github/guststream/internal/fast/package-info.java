// SPDX-License-Identifier: Apache-2.0

/**
 * The fast path, which replaces the queues, collectors, acking and waiting of Storm's worker.
 *
 * <p>{@link io.github.guststream.internal.fast.FastTransport} is where it enters a worker, and {@code FastWorker} makes the changes. A tuple goes
 * from a collector through a {@code Router} and an {@code Outbox} into a {@code WakingQueue}, from which a {@code Receiver} takes it. Its
 * {@code TreeId} refers to the {@code Tree}s that count it. docs/internals/fast-path.md explains the design.
 */
package io.github.guststream.internal.fast;
