// SPDX-License-Identifier: Apache-2.0

// Command manpages writes a man page for each command of a gust or storm binary, from the command's help text. It is a program of its
// own so that the binary need not link a formatter.
//
//	manpages BINARY VERSION DIRECTORY
//
// With --markdown it prints all commands as one Markdown page instead, which is how docs/reference/cli.md is made.
//
//	manpages --markdown BINARY
package main
