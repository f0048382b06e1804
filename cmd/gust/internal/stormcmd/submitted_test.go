// SPDX-License-Identifier: Apache-2.0

// This file tests the warnings of "storm jar".

package stormcmd

import (
	"context"
	"slices"
	"testing"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// oneBolt is a Nimbus whose topology has a Java bolt with this conf.
type oneBolt struct {
	storm.Nimbus

	conf string
}

func (n oneBolt) GetUserTopology(context.Context, string) (*storm.StormTopology, error) {
	object := &storm.ComponentObject{JavaObject: &storm.JavaObject{FullClassName: "com.example.Count"}}
	return &storm.StormTopology{Bolts: map[string]*storm.Bolt{"count": {BoltObject: object, Common: &storm.ComponentCommon{JSONConf: &n.conf}}}}, nil
}

func TestAJarIsWarnedOfTheKeysOfItsComponents(t *testing.T) {
	t.Parallel()
	submitted := stormcli.Submitted{Conf: config.Conf{config.TopologyMessageTimeoutSecs: int64(30)}}
	for conf, want := range map[string][]string{
		`{"topology.message.timeout.secs": 5}`: {"component count: topology.message.timeout.secs has no effect there; set it for the whole topology"},
		`{"gust.state.ttl.sec": 60}`:           {"component count: unknown key gust.state.ttl.sec: did you mean gust.state.ttl.secs?"},

		`{"topology.message.timeout.secs": 30, "topology.tasks": 4, "topology.tick.tuple.freq.secs": 1}`: nil,
	} {
		if got := warningsOf(t.Context(), oneBolt{conf: conf}, submitted); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", conf, got, want)
		}
	}
}
