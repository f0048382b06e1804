// SPDX-License-Identifier: Apache-2.0

// This file prints the warnings about the topologies that a main class has submitted.

package stormcmd

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/storm"
)

// warnOfSubmits does not wait long for Nimbus, because a main class need not have submitted anything. names are the topologies that
// it has logged. If it logs none, its arguments may name one.
func (l *JarLine) warnOfSubmits(ctx context.Context, conf config.Conf, since time.Time, names []string) {
	if len(names) == 0 {
		names = l.Args
	}
	brief, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	nimbus, err := command.DialNimbus(brief, conf)
	if err != nil {
		return
	}
	defer nimbus.Close() //nolint:errcheck // the answers have been read
	for _, t := range stormcli.SubmittedSince(brief, nimbus, since) {
		if !slices.Contains(names, t.Name) {
			continue
		}
		for _, warning := range warningsOf(ctx, nimbus, t) {
			termtext.PrintWarnings(os.Stderr, []string{"topology " + t.Name + ": " + warning})
		}
	}
}

func warningsOf(ctx context.Context, nimbus storm.Nimbus, t stormcli.Submitted) []string {
	warnings := t.Conf.Strings(config.GustStateWarnings)
	topo, err := nimbus.GetUserTopology(ctx, t.ID)
	if err != nil {
		return warnings
	}
	return append(warnings, stormcli.ComponentWarnings(t.Conf, topo)...)
}
