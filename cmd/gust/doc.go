// SPDX-License-Identifier: Apache-2.0

// Command gust runs Apache Storm topologies without Apache Storm's daemons.
//
// This package puts the commands together, and its internal packages define them. Each command reads the conf and
// then starts a daemon or calls a client in cmd/gust/internal. When the binary is called as "storm", through a link, it accepts
// the command line of Storm's own client, whose logic is in cmd/gust/internal/stormcli.
//
// Most of a daemon's idle memory is pages of this binary, which the kernel maps 64 KB at a time. Each new periodic task or
// library therefore adds to it.
//
// docs/reference/cli.md is generated from the help texts. After changing one, run
//
//	go test ./cmd/gust -run TestCommandReference -update
package main
