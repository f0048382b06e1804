// SPDX-License-Identifier: Apache-2.0

// This file reads the environment, and passes it on to the workers.

package main

import (
	"os"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/compat-tests/e2e/federation/large"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/program"
)

func main() {
	environment := map[string]any{}
	for _, name := range []string{large.DirVariable, large.TasksVariable, large.SitesVariable} {
		environment[name] = os.Getenv(name)
	}
	dir := os.Getenv(large.DirVariable)
	if tasks, err := strconv.Atoi(os.Getenv(large.TasksVariable)); err == nil {
		program.Main(large.Topology(dir, tasks).Set(config.TopologyEnvironment, environment))
		return
	}
	df := large.Dataflow(dir, strings.Fields(os.Getenv(large.SitesVariable)))
	df.Conf[config.TopologyEnvironment] = environment
	program.Main(df.Topology())
}
