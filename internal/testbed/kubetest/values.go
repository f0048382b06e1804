// SPDX-License-Identifier: Apache-2.0

// This file writes the chart's values for the test topologies.

package kubetest

import (
	"fmt"
	"strings"
)

// The test topologies. Each has a component with a state of the requested size, which it changes all the time.
const (
	// Jar is a JAR with field state. It keeps unique ids in its bolt "keep", and reports the acked ones.
	Jar = "jar"
	// IDs does the same on Go workers.
	IDs = "ids"
	// Sequence is a dataflow that checks that each record arrives exactly once.
	Sequence = "sequence"
)

const (
	// Pods is the range of the pods' addresses in scripts/kubernetes.
	Pods = "10.78.0.0/16"
	// Trusted is the entry of config that admits them.
	Trusted = "gust.trusted.networks: [" + Pods + "]"
)

// values suit a machine with two cores. Drains can leave two supervisors on the node that is then lost, so the third has a slot for every worker.
const values = `
image: ` + Image + `
supervisor: {slots: 6, stateMemory: 2Gi, resources: {requests: {cpu: 10m, memory: 128Mi}, limits: {memory: 7Gi}}}
config:
  ` + Trusted + `
  worker.childopts: -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1
  gust.update.healthy.secs: 3
  gust.topology.replace.early: true
  topology.spout.wait.progressive.level3.sleep.millis: 10
  topology.bolt.wait.progressive.level3.sleep.millis: 10
  topology.bolt.wait.progressive.level2.count: 1
  topology.environment: {TEST_MEGABYTES: "%d", TEST_REPORTS: "` + ReportAddress + `"}
topologies:
`

// Values returns values that run topologies with a state of so many megabytes each. The entries of conf go into the configuration of IDs.
func Values(megabytes int, conf string, topologies ...string) string {
	entries := map[string]string{
		Jar:      "path: /app/topologies.jar, mainClass: org.gust.compat.ReportedIds, config: {gust.state.fields: auto, topology.workers: 2}",
		IDs:      "path: /app/ids, config: {" + conf + "}",
		Sequence: "path: /app/sequence, config: {topology.workers: 2}",
	}
	var text strings.Builder
	fmt.Fprintf(&text, values, megabytes)
	for _, name := range topologies {
		fmt.Fprintf(&text, "  - {name: %s, image: \"localhost/topologies:latest\", %s}\n", name, entries[name])
	}
	return text.String()
}
