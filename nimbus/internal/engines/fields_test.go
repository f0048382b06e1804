// SPDX-License-Identifier: Apache-2.0

// This file tests which topologies with field state are refused.

package engines

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestFieldStateIsCheckedAtTheSubmit(t *testing.T) {
	t.Parallel()
	bolt := func(object storm.ComponentObject) *storm.Bolt {
		return &storm.Bolt{BoltObject: &object, Common: &storm.ComponentCommon{}}
	}
	topo := &storm.StormTopology{Spouts: map[string]*storm.SpoutSpec{"words": {Common: &storm.ComponentCommon{}}}, Bolts: map[string]*storm.Bolt{
		"count": bolt(storm.ComponentObject{SerializedJava: []byte{1}}), "split": bolt(storm.ComponentObject{Shell: &storm.ShellComponent{}}),
	}}
	modern := map[string]int{"": 17}
	for _, c := range []struct {
		fields, storm string
		java          map[string]int
		want          string
	}{
		{`{"count": ["counts", "service.totals"]}`, "2.2.1", modern, "<nil>"},
		{`{"count": "auto"}`, "2.8.3", modern, "<nil>"},
		{`null`, "1.2.4", nil, "<nil>"},
		{`{"cuont": ["counts"]}`, "2.8.3", modern, `did you mean "count"?`},
		{`{"words": ["n"]}`, "2.8.3", modern, "only the fields of bolts"},
		{`{"split": ["n"]}`, "2.8.3", modern, "not written in Java"},
		{`{"count": "a, b"}`, "2.8.3", modern, "give it a list of fields"},
		{`{"count": null}`, "2.8.3", modern, "give it a list of fields"},
		{`["counts"]`, "2.8.3", modern, "it must be auto, or a map"},
		{`"auto"`, "2.1.0", modern, "would run Storm 2.1.0"},
		{`"auto"`, "3.0.0", modern, ""},
		{`"auto"`, "2.1.0", modern, "would run Storm 2.1.0"},
		{`"auto"`, "2.4.0", map[string]int{"": 17, "2.4.1": 11}, "would run on Java 11"},
		{`"auto"`, "2.8.3", nil, "upgrade the one on one"},
	} {
		conf, err := config.ParseJSON([]byte(`{"gust.state.fields": ` + c.fields + `}`))
		if err != nil {
			t.Fatal(err)
		}
		info := &storm.SupervisorInfo{Hostname: "one", Version: &c.storm}
		if c.java != nil {
			cluster.SetFieldStateJava(info, c.java)
		}
		if got := fmt.Sprint(new(Chooser).checkFieldState(conf, topo, map[string]*storm.SupervisorInfo{"a": info})); !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
