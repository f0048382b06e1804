// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

func TestWhoGetsRoomForCopies(t *testing.T) {
	shell := &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "python3", Script: "x.py"}}
	common := func(direct bool) *storm.ComponentCommon {
		return &storm.ComponentCommon{
			Streams: map[string]*storm.StreamInfo{"default": {OutputFields: []string{"word", "n"}, Direct: direct}}, ParallelismHint: new(int32(2)),
		}
	}
	user := &storm.StormTopology{Spouts: map[string]*storm.SpoutSpec{"spout": {SpoutObject: shell, Common: common(false)}}, Bolts: map[string]*storm.Bolt{
		"count":        {BoltObject: shell, Common: common(false)},
		"direct":       {BoltObject: shell, Common: common(true)},
		"java":         {BoltObject: &storm.ComponentObject{JavaObject: &storm.JavaObject{FullClassName: "my.Bolt"}}, Common: common(false)},
		"taken":        {BoltObject: shell, Common: common(false)},
		"taken.copies": {BoltObject: shell, Common: common(false)},
	}}
	decide := func(declared string) (string, error) {
		conf, err := config.ParseJSON([]byte(`{"topology.message.timeout.secs": 30, "gust.topology.copies": {` + declared + `}}`))
		if err != nil {
			t.Fatal(err)
		}
		stored, err := topology.Normalize(conf, user)
		if err != nil {
			return "", err
		}
		system, err := topology.System(conf, stored)
		if err != nil {
			return "", err
		}
		plan, err := engine.Decide(engine.Input{Conf: conf, Topology: system})
		found, _ := topology.HelpersOf(stored, "count")
		return fmt.Sprint(found, topology.ComponentExecutors(system)["count.copies"], plan.Engines()["count.copies"]), err
	}
	for declared, want := range map[string]string{
		`"count": {"merge": "sum", "key": ["word"], "value": "n"}`:  "{sum n [word] 3 false} 6go",
		`"count": {"merge": "max", "key": [], "value": "n"}`:        "{max n [] 3 false} 6go",
		`"count": {"merge": "ordered", "most": 1, "auto": true}`:    "{ordered  [] 1 true} 2go",
		`"java": {"merge": "concat"}`:                               "java: it runs on Java workers",
		`"spout": {"merge": "concat"}`:                              "no such bolt",
		`"direct": {"merge": "concat"}`:                             "stream default is direct",
		`"taken": {"merge": "concat"}`:                              "taken.copies, which is taken",
		`"count": {"merge": "mean"}`:                                "there are sum, min",
		`"count": {"merge": "sum", "value": "n"}`:                   "needs value",
		`"count": {"merge": "sum", "key": ["wort"], "value": "n"}`:  "no field wort",
		`"count": {"merge": "sum", "key": ["word"], "value": "no"}`: "has the field no",
		`"count": {"merge": "concat", "value": "n"}`:                "takes neither",
		`"count": {"merge": "concat", "most": 0}`:                   "takes 1 to 64",
		`"count": {"merge": "concat", "copies": 2}`:                 "unknown field",
		`"count": "sum"`: "takes a map",
	} {
		if got, err := decide(declared); !strings.Contains(fmt.Sprintf("%s %v", got, err), want) {
			t.Errorf("%s: %s, %v; want %s", declared, got, err, want)
		}
	}
}
