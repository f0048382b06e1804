// SPDX-License-Identifier: Apache-2.0

package topologycmd

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology/engine"
)

func TestExplainNamesTheBoltInsideAnExecutor(t *testing.T) {
	t.Parallel()
	const executor = "org.apache.storm.topology.BasicBoltExecutor"
	object := &storm.ComponentObject{SerializedJava: []byte("sr\x00\x2b" + executor + "12345678\x02xpsr\x00\x0aShop$Count12345678\x02xp")}
	topology := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"count": {BoltObject: object, Common: &storm.ComponentCommon{}}}}
	plan := engine.Plan{Components: map[string]engine.Choice{"count": {Engine: engine.Java, Reason: "Java class " + executor}}}
	for asJSON, want := range map[bool]string{false: "Java class Shop$Count\n", true: `"Java class ` + executor + `"`} {
		var out strings.Builder
		if err := printPlan(&command.Settings{JSON: asJSON}, &out, plan, topology, findings{}); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("want %q in %q: %v", want, out.String(), err)
		}
	}
}
