// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

/**
 * A field to keep. Its obstacle says why it cannot be replaced by a map of gust's, and is null if it can. One that is left out is kept only if it has
 * been stored before.
 */
record FieldChoice(String path, String obstacle, boolean leftOut) {
    FieldChoice(String path, String obstacle) {
        this(path, obstacle, false);
    }
}
