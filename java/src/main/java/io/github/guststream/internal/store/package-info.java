// SPDX-License-Identifier: Apache-2.0

/** What field state and Trident's state need of a task's keyed state. */
package io.github.guststream.internal.store;
