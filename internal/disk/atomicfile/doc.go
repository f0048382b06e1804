// SPDX-License-Identifier: Apache-2.0

// Package atomicfile replaces a file or a symbolic link so that a reader sees either the old one or the new one.
//
// The caller names the temporary file, because each store recognises its own leftovers by name when it starts. That name must be
// on the same file system as the target, and only one writer may use it at a time.
package atomicfile
