// SPDX-License-Identifier: Apache-2.0

// This file prints the progress of an installation.

package stormhome

import (
	"fmt"
	"io"
	"time"
)

// PrintProgress returns a function for [Request.Progress] that prints each step, and at most one line about downloads in
// each interval.
func PrintProgress(out io.Writer, interval time.Duration) func(Progress) {
	var last time.Time
	return func(p Progress) {
		switch {
		case p.Files == 0:
			_, _ = fmt.Fprintf(out, "%s ...\n", p.Step) // a closed terminal must not stop the installation
		case time.Since(last) >= interval:
			_, _ = fmt.Fprintf(out, "  %d files downloaded, the last one %s\n", p.Files, p.Last)
		default:
			return
		}
		last = time.Now()
	}
}
