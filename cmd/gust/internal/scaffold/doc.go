// SPDX-License-Identifier: Apache-2.0

// Package scaffold writes the projects of "gust new".
//
// A project consists of the files in templates/LANGUAGE and a copy of gust's library for that language, so it works even where no package
// index or module proxy has that library.
package scaffold
