// SPDX-License-Identifier: Apache-2.0

// This file prints the advice on the parallelism of bolts.

package top

import (
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/monitor"
)

// PrintScaling writes the advice on each of some bolts.
func PrintScaling(out io.Writer, all []monitor.Scaling) error {
	return termtext.PrintLines(out, scalingTable(all))
}

// adviceTable leaves out the bolts that need no change and are not autoscaled.
func adviceTable(all []monitor.Scaling) []string {
	return scalingTable(slices.DeleteFunc(slices.Clone(all), func(s monitor.Scaling) bool {
		return s.Bounds == nil && !s.Held && (s.Advised == 0 || s.Advised == s.Executors)
	}))
}

func scalingTable(all []monitor.Scaling) []string {
	return termtext.Table("BOLT\tEXECUTORS\tADVISED\tBUSY\tTUPLES/BUSY s\tAUTOSCALING\tWHY", all, func(s *monitor.Scaling) []string {
		bounds := "off"
		if b := s.Bounds; b != nil {
			bounds = fmt.Sprintf("%d to %d", b.Min, b.Max)
		}
		return []string{
			s.Component, strconv.Itoa(s.Executors), dashIf(s.Advised == 0, strconv.Itoa(s.Advised)), dashIf(s.Advised == 0, percent(s.Busy)),
			dashIf(s.PerBusySecond == 0, figure(s.PerBusySecond)), bounds, s.Why,
		}
	})
}
