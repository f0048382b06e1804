// SPDX-License-Identifier: Apache-2.0

// This file is the part of "gust explain" about the Java fast path.

package topologycmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
)

type explainedFastPath struct {
	On bool `json:"on"`
	// Obstacles are those that Nimbus found at the submit, or at the last rebalance that changed the topology.
	Obstacles []string `json:"obstacles,omitempty"`
}

func fastPathOf(conf config.Conf) *explainedFastPath {
	return &explainedFastPath{On: conf.Bool(config.GustWorkerJavaFast, false), Obstacles: conf.Strings(config.GustWorkerJavaFastObstacles)}
}

func printFastPath(out io.Writer, rows []explained) error {
	i := slices.IndexFunc(rows, func(row explained) bool { return row.FastPath != nil })
	if i < 0 {
		return nil
	}
	lines := []string{"The fast path is off. To turn it on, submit with -c " + config.GustWorkerJavaFast + "=true"}
	if fast := rows[i].FastPath; fast.On {
		lines = append([]string{"The fast path is on"}, fast.Obstacles...)
	}
	_, err := fmt.Fprintf(out, "\n%s.\n", strings.Join(lines, ".\n"))
	return err
}
