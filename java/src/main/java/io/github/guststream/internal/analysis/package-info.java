// SPDX-License-Identifier: Apache-2.0

/**
 * Finds a bolt's state in its byte code. It reads class files, and loads and runs none of them.
 *
 * <p>{@code Classes} parses methods into statements. {@code Interpreter} runs a flow-insensitive, object-sensitive points-to analysis over them,
 * with {@code Containers} standing in for the JDK. The result is a {@code Heap} of abstract objects, from which {@code Analysis} reads the fields
 * that change and {@code Escapes} the maps that may be replaced. Work is bounded by steps and not by time, so every task gets the same answer.
 */
package io.github.guststream.internal.analysis;
