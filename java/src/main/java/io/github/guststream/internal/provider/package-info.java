// SPDX-License-Identifier: Apache-2.0

/** Makes a state in bytes behave like Storm's in-memory state. Start at {@link io.github.guststream.internal.provider.ObjectState}. */
package io.github.guststream.internal.provider;
