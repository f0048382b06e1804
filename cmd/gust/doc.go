// SPDX-License-Identifier: Apache-2.0

// Command gust runs Apache Storm topologies without Apache Storm's daemons.
//
// This package puts the commands together, and its internal packages define them. Each command reads the conf and
// then starts a daemon or calls a client in cmd/gust/internal. When the binary is called as "storm", through a link, it accepts
// the command line of Storm's own client, whose logic is in cmd/gust/internal/stormcli.
//
// docs/reference/cli.md is generated from the help texts. After changing one, run
//
//	go test ./cmd/gust -run TestCommandReference -update
package main
