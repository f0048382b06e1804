// SPDX-License-Identifier: Apache-2.0

/** The main class of workers to which gust adds something. It is compiled for Java 11, on which a warm standby JVM works too. */
package io.github.guststream.launcher;
