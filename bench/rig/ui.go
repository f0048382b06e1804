// SPDX-License-Identifier: Apache-2.0

// This file starts gust's REST API.

package rig

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/internal/testbed"
)

// StartUI starts a "gust ui" that ends with the cluster, and gives the address of its API, with a slash at the end.
func (c *Cluster) StartUI(ctx context.Context) (string, error) {
	ports, err := testbed.Ports(1)
	if err != nil {
		return "", err
	}
	p, err := testbed.Start(testbed.Command{
		Name: "ui", Log: filepath.Join(c.folder(0), "ui.out"), Dir: c.folder(0),
		Argv: []string{
			c.site.Gust, "ui", "--config", filepath.Join(c.conf(0), "storm.yaml"), "--storm-home", c.site.Home, "--bind", "127.0.0.1",
			"-c", fmt.Sprint("ui.port=", ports[0]),
		},
	})
	if err != nil {
		return "", err
	}
	c.running = append(c.running, p)
	return fmt.Sprintf("http://127.0.0.1:%d/api/v1/", ports[0]),
		testbed.Await(ctx, "the UI", poll, func() (bool, error) { return strings.Contains(p.Output(), "REST API is served"), p.Ended() })
}
