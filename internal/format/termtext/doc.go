// SPDX-License-Identifier: Apache-2.0

// Package termtext formats the output of commands: tables, sizes, times and JSON. It also keeps text that comes from
// topologies, such as names and errors, from sending control sequences to a terminal.
package termtext
