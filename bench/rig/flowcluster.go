// SPDX-License-Identifier: Apache-2.0

// This file submits a Go program to a cluster, and observes its workers.

package rig

import (
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
)

// SubmitProgram runs "gust submit" with one more environment variable, given as NAME=VALUE.
func (c *Cluster) SubmitProgram(ctx context.Context, program, variable string, flags ...string) error {
	return c.client(ctx, c.site.Home, append([]string{"env", variable, c.site.Gust, "submit", program}, flags...))
}

// GoWorkersOf returns the pids of the Go workers of supervisor i.
func (c *Cluster) GoWorkersOf(i int) ([]int, error) { return goWorkers(c.folder(i)) }

// WorkerTraffic returns the bytes that the open TCP connections between the workers have carried in both directions, without headers.
func (c *Cluster) WorkerTraffic(ctx context.Context) (sum int64, err error) {
	var ports []string
	for name := range c.launcher.Supervisors {
		for _, port := range c.launcher.SlotPorts(name) {
			ports = append(ports, fmt.Sprint("sport = :", port))
		}
	}
	out, err := exec.CommandContext(ctx, "ss", "-Htin", "state", "established", "( "+strings.Join(ports, " or ")+" )").Output()
	if err != nil {
		return 0, fmt.Errorf("list the workers' connections with ss: %w", err)
	}
	for field := range strings.FieldsSeq(string(out)) {
		if name, value, _ := strings.Cut(field, ":"); name == "bytes_acked" || name == "bytes_received" {
			bytes, err := strconv.ParseInt(value, 10, 64)
			if err != nil {
				return 0, fmt.Errorf("read the output of ss: %w", err)
			}
			sum += bytes
		}
	}
	return sum, nil
}
