// SPDX-License-Identifier: Apache-2.0

/**
 * Keeps Trident's {@code MemoryMapState} in keyed state, for {@code gust.state.trident}.
 *
 * <p>{@code TridentBolt} deserializes a bolt, and {@code TaskStates} replaces its factories. {@code Admission} compares each stored state with its
 * {@code Fingerprint} in today's {@code Graph}. A {@code StoredMapState} then commits its {@code Table} and its {@code Position} with every batch.
 */
package io.github.guststream.internal.trident;
