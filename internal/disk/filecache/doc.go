// SPDX-License-Identifier: Apache-2.0

// Package filecache keeps a value that is read from files, such as a certificate or a list of passwords, and reads it again when one
// of the files has changed. It checks at each use, so it needs no goroutine.
package filecache
