// SPDX-License-Identifier: Apache-2.0

package topologycmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestAGuaranteeIsAsWeakAsTheStagesInputs(t *testing.T) {
	t.Parallel()
	stage := func(name, guarantee string, inputs ...string) *storm.ComponentCommon {
		conf := fmt.Sprintf(`{%q: %q, %q: %q, %q: [%[2]q, "Map"]}`, topology.StageKey, name, topology.GuaranteeKey, guarantee, topology.OperatorsKey)
		c := &storm.ComponentCommon{JSONConf: &conf, ParallelismHint: new(int32(2)), Inputs: map[*storm.GlobalStreamId]*storm.Grouping{}}
		for _, from := range inputs {
			c.Inputs[&storm.GlobalStreamId{ComponentId: from}] = nil
		}
		return c
	}
	stages, order := explainStages(&storm.StormTopology{
		Spouts: map[string]*storm.SpoutSpec{"kafka": {Common: stage("kafka", exactlyOnce)}, "spout": {Common: stage("spout", atLeastOnce)}},
		Bolts: map[string]*storm.Bolt{
			"archive": {Common: stage("archive", exactlyOnce, "kafka", "__system")},
			"files":   {Common: stage("files", exactlyOnce, "join")},
			"join":    {Common: stage("join", "", "kafka", "spout")},
		},
	})
	var out strings.Builder
	const want = `Stage    Role    Tasks  Inputs        Guarantee                        Operators
kafka    source  2      -             exactly once                     kafka, Map
archive  sink    2      kafka         exactly once                     archive, Map
spout    source  2      -             at least once                    spout, Map
join     keyed   2      kafka, spout  at least once, because of spout  join, Map
files    sink    2      join          at least once, because of spout  files, Map
`
	if err := printStages(&out, stages, order, "a stage"); err != nil || !strings.HasPrefix(out.String(), want) {
		t.Errorf("got %v and\n%s", err, &out)
	}
}
