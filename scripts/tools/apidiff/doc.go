// SPDX-License-Identifier: Apache-2.0

// Command apidiff prints the incompatible changes between the exported Go APIs of two versions of a module, and fails if there are any.
//
//	apidiff OLD_DIRECTORY NEW_DIRECTORY
//
// The comparison is that of golang.org/x/exp/apidiff. That library takes a type for a different one once it has another name or
// package, even if an alias keeps the old name working. This command follows such aliases, and compares the type at its new place.
package main
