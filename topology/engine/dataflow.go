// SPDX-License-Identifier: Apache-2.0

package engine

// This file makes the decision for a dataflow, which leaves no choice.

import (
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/topology"
)

// decideDataflow puts every stage on the dataflow's own program, or refuses the dataflow. It returns false for any other topology.
func decideDataflow(in Input) (plan Plan, decided bool, err error) {
	if err := topology.CheckDataflow(in.Conf, in.Topology); err != nil {
		return Plan{}, true, err
	}
	if in.Conf.String(config.GustTopologyWorkerEngine, "") != topology.DataflowEngine {
		return Plan{}, false, nil
	}
	binary := in.Conf.String(config.GustTopologyGoBinary, "")
	if binary == "" {
		return Plan{}, true, invalid("A dataflow runs only on workers of its own program, but %s is not set", config.GustTopologyGoBinary)
	}
	if why := topology.ProtectionObstacle(in.Conf); why != "" {
		return Plan{}, true, invalid("The dataflow cannot run: %s", why)
	}
	plan.Components = map[string]Choice{
		topology.SystemID: {Engine: Both, Kind: System, Reason: "part of every worker"},
		topology.AckerID:  {Engine: Go, Kind: System, Reason: "has no tasks in a dataflow"},
	}
	reason := "a stage of the dataflow in the program resources/" + binary
	if keys := Lacking(in.Conf); len(keys) > 0 {
		reason += ", without support for " + strings.Join(keys, ", ")
	}
	for _, s := range topology.StagesOf(in.Topology) {
		plan.Components[s.Component] = Choice{Engine: Go, Kind: Linked, Reason: reason, Child: &Child{Command: LinkedCommand(binary)}}
	}
	return plan, true, nil
}
