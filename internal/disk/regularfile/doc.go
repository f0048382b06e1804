// SPDX-License-Identifier: Apache-2.0

// Package regularfile opens files that have to be regular files: those of a store, and others whose names the program chose.
//
// A pipe in such a place would hold up the open until somebody writes to it, and a device could do anything. Here both are
// an error that says what lies there. A symbolic link to a regular file is taken. The package stands for no Storm class; every
// package that keeps files uses it.
package regularfile
