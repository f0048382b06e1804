// SPDX-License-Identifier: Apache-2.0

// Command manpages writes a man page for each command of a gust or storm binary, from the command's help text. It is a program of its
// own so that the binary need not link a formatter.
//
//	manpages BINARY VERSION DIRECTORY
package main
