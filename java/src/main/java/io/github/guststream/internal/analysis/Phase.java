// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

/** When code runs. SETUP covers constructors, setters and prepare, and OTHER the remaining methods that Storm calls. */
enum Phase { SETUP, INIT_STATE, EXECUTE, THREAD, OTHER }
