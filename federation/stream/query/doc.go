// SPDX-License-Identifier: Apache-2.0

// Package query says what a named stream is (Definition), who gets what of it (Grant), and what a subscriber asks for (Query); a Run
// works that out row by row, and sheds. It is pure: rows and time come in as values. Package stream keeps and carries the rows.
// Storm has nothing like it.
package query
