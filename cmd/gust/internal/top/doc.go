// SPDX-License-Identifier: Apache-2.0

// Package top is the terminal UI of "gust top", and formats the output of "gust topology".
//
// terminal.go polls Nimbus and reads keys. screen.go holds the state of the view and does no I/O. lines.go turns Nimbus's
// answers into lines of text.
package top
