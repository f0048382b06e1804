// SPDX-License-Identifier: Apache-2.0

// Package arena manages the shared-memory file that holds a machine's keyed state. The file is sparse, lives on
// tmpfs, and is divided into slots, cells and runs as ../DESIGN.md specifies. It takes the place of the Java
// heap in which Storm's InMemoryKeyValueState keeps its HashMap.
//
// One process writes the file through an [Arena], which allocates and frees pieces page by page, so that the
// file occupies only as much memory as its content needs. Other processes map it through a [View] and read it
// directly. The content of the pieces belongs to stateapi/table.
//
// The file outlives its writer, and the next writer takes it over with [Adopt].
//
// This package is a part of gust's implementation, and is not meant to be imported.
package arena
