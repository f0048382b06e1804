// SPDX-License-Identifier: Apache-2.0

// Package reporters writes metrics periodically to the console, to CSV files or to Graphite, in the formats of the Dropwizard
// reporters that Storm uses. Go workers and the daemons supply the metrics, and the package spec reads the settings.
//
// Each [Reporter] pulls the current values on a goroutine of its own, and writes them before it pulls again. Nothing is queued, so a
// destination that is slow or down delays only its own reporter, and the reports that fall due in the meantime are skipped.
//
// Names contain the text of users. Each format replaces the characters that would end a line or a field, or leave a directory.
package reporters
