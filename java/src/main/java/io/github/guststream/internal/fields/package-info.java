// SPDX-License-Identifier: Apache-2.0

/**
 * Keeps the ordinary fields of an unchanged bolt in keyed state.
 *
 * <p>{@code FieldBolt} wraps the bolt, holds its acks, and commits when {@code CommitPace} says so. {@code FieldState} restores and commits the
 * fields: a plain HashMap is replaced by a {@code StoredMap}, and all other fields form one snapshot.
 */
package io.github.guststream.internal.fields;
