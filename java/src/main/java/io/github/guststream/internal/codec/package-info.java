// SPDX-License-Identifier: Apache-2.0

/**
 * gust's encoding of Java objects, which is the same on every release of Storm and needs no {@code --add-opens}. {@code Codec} is the entry, and
 * the library's FORMAT.md specifies the bytes.
 */
package io.github.guststream.internal.codec;
