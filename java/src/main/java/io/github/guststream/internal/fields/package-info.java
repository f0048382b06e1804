// SPDX-License-Identifier: Apache-2.0

/**
 * Keeps the ordinary fields of an unchanged bolt in keyed state.
 *
 * <p>{@code FieldBolt} wraps the bolt, holds its acks, and commits when {@code CommitPace} says so. {@code FieldState} restores and commits the
 * fields: a hash map or a hash set is replaced by a view of a {@code MapTable}, and all other fields form one snapshot.
 */
package io.github.guststream.internal.fields;
