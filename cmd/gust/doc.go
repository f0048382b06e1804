// SPDX-License-Identifier: Apache-2.0

// Command gust runs Apache Storm topologies without Apache Storm's daemons.
//
// It is the only place that knows all parts: each file here is one subcommand, which reads the conf, builds the parts and
// starts them. Called as "storm" (a link to the same binary), it takes the command line of Storm's own client.
package main
