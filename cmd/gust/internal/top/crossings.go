// SPDX-License-Identifier: Apache-2.0

// This file formats a dataflow's edges between sites.

package top

import (
	"strings"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/monitor"
)

// CrossingTable returns the lines of a table of a dataflow's edges between sites, or nil if it has none.
func CrossingTable(all []monitor.Crossing) []string {
	if len(all) == 0 {
		return nil
	}
	size := func(n int64) string { return termtext.Bytes(uint64(max(n, 0))) }
	return termtext.Table("FROM\tTO\tOPERATOR\tCARRIES\tSTATE\tDELIVERED\tRATE\tBACKLOG\tLAG\t", all, func(c *monitor.Crossing) []string {
		carries, backlog := "records", "-"
		if c.Combined {
			carries = "partial results"
		}
		if c.BacklogBytes != nil {
			backlog = size(*c.BacklogBytes)
		}
		var notes []string
		if c.Holding {
			notes = append(notes, "holds event time back")
		}
		if c.Full {
			notes = append(notes, "full")
		}
		return []string{
			c.From, c.To, c.Operator, carries, string(c.State), size(c.Bytes), size(int64(c.ByteRate)) + "/s", backlog, lagText(c.Progress), strings.Join(notes, "; "),
		}
	})
}
