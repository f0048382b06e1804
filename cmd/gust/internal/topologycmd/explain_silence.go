// SPDX-License-Identifier: Apache-2.0

// This file is the part of "gust explain" about the time for which a silent machine keeps its workers.

package topologycmd

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/monitor"
)

// explainedSilence says after how many seconds a component lets its worker be replaced. A worker gets the longest time of its components.
type explainedSilence struct {
	monitor.Stake
	Secs int64 `json:"secs"`
}

// silenceOf returns nil for a system component, and if Nimbus has not answered.
func silenceOf(r monitor.Replacement, component string) *explainedSilence {
	stake, known := r.Components[component]
	switch {
	case !known:
		return nil
	case stake.Early:
		return &explainedSilence{stake, r.EarlySecs}
	}
	return &explainedSilence{stake, r.LateSecs}
}

func printSilence(out io.Writer, r monitor.Replacement) error {
	if len(r.Components) == 0 {
		return nil
	}
	var lines strings.Builder
	waits := false
	for _, id := range slices.Sorted(maps.Keys(r.Components)) {
		s := silenceOf(r, id)
		fmt.Fprintf(&lines, "  %s\n", termtext.Harmless(fmt.Sprintf("%s: %d s, because %s", id, s.Secs, s.Reason)))
		waits = waits || !s.Early
	}
	var err error
	switch {
	case waits:
		_, err = fmt.Fprintf(out, "\nOn a silent machine, a worker is replaced after the longest time of its components:\n%s"+
			"  If their memory holds only caches, %s: true gives all of them %d s.\n", &lines, config.GustTopologyReplaceEarly, r.EarlySecs)
	case r.Reason != "":
		_, err = fmt.Fprintf(out, "\nOn a silent machine, each worker is replaced after %d s, because %s.\n", r.EarlySecs, termtext.Harmless(r.Reason))
	default:
		_, err = fmt.Fprintf(out, "\nOn a silent machine, each worker is replaced after %d s:\n%s", r.EarlySecs, &lines)
	}
	return err
}
