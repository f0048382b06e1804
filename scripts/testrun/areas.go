// SPDX-License-Identifier: Apache-2.0

// This file divides the second tier into areas, which can run on different machines.

package main

import (
	"slices"
	"strings"
)

// areas returns the names that -area accepts. The workflow in .github has the same.
func areas() []string {
	return []string{"checks", "core", "dataflow", "faults", "fuzz", "manual", "parity", "security", "sites", "state", "takeover", "workers"}
}

// areaOf returns the area of a package by the first directory in its path that has one. A new package needs no entry.
func areaOf(dir string) string {
	names := strings.Split(dir, "/")
	for _, name := range names {
		switch name {
		case "dataflow", "examples":
			return "dataflow"
		case "faults", "zookeeper", "standbyjvm":
			return "faults"
		case "manual":
			return "manual"
		case "secure", "tokens", "identity", "security":
			return "security"
		case "federation":
			return "sites"
		case "stateapi", "state", "backup":
			return "state"
		case "versions", "upgrade", "mixednimbus", "doctor":
			return "takeover"
		case "worker", "goworker", "gosdk", "multilang", "streamparse", "messaging", "engine", "wire":
			return "workers"
		}
	}
	if slices.Contains(names, "compat-tests") {
		return "parity"
	}
	return "core"
}
