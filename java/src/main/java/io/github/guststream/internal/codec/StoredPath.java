// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.nio.file.FileSystems;
import java.nio.file.Path;

/** What is stored for a path of the default file system, which Java does not serialize. The names of this class and of its component are stored. */
record StoredPath(String text) {
    /** Returns null for any other object. */
    static StoredPath of(Object object) {
        return object instanceof Path path && path.getFileSystem() == FileSystems.getDefault() ? new StoredPath(path.toString()) : null;
    }

    Path rebuild() {
        return Path.of(text);
    }
}
