// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** Writes the files that "gust demo" shows. */
final class Results {
    private Results() {
    }

    /** Writes beside the file and renames, so that a reader never sees half of it. */
    static void write(Path file, CharSequence text) {
        try {
            Files.createDirectories(file.getParent());
            // The workers of several regions can write the same file at the same time.
            String freshName = file.getFileName() + "." + ProcessHandle.current().pid() + ".new";
            Path fresh = Files.writeString(file.resolveSibling(freshName), text);
            Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
