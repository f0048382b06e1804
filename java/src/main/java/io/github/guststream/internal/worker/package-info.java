// SPDX-License-Identifier: Apache-2.0

/** Attaches gust's extensions to a stock worker, through the instances that Storm lets its own tests replace. No byte code is changed. */
package io.github.guststream.internal.worker;
