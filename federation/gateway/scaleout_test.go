// SPDX-License-Identifier: Apache-2.0

// This file tests the cases in which Nimbus refuses or ends the scale-out of a bolt.

package gateway

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology/scaleout"
)

func TestScaleOutEndsWhereItWouldDoHarm(t *testing.T) {
	t.Parallel()
	for why, spoil := range map[string]func(t *testing.T, eu *site, id string){
		"it has keyed state": func(t *testing.T, eu *site, id string) {
			t.Helper()
			eu.openState(t, id, "count")
		},
		"behind the tuples of split": func(t *testing.T, eu *site, id string) {
			t.Helper()
			r := multisite.Slide{Topology: id, Component: "split", To: "us", DryRun: true}
			nimbustest.Until(t, "the terms of us", func() bool { return eu.gateway.requestSlide(t.Context(), r) == nil })
			r.DryRun = false
			testbed.Must(t, eu.gateway.requestSlide(t.Context(), r))
		},
	} {
		t.Run(why, func(t *testing.T) {
			t.Parallel()
			eu, _ := startPairWithQuota(t, 0, "run")
			ctx, home, words := t.Context(), eu.Client(t), nimbustest.WordCount(1, 1, 1)
			words.Bolts["count"].BoltObject = &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "python3", Script: "count.py"}}
			id := nimbustest.Submit(t, home, "words", config.Conf{
				config.GustTopologySites:  map[string]any{"count.copies": "us"},
				config.GustTopologyCopies: map[string]any{"count": map[string]any{"merge": "ordered"}},
			}, words)
			r := scaleout.Request{Topology: "words", Component: "count", Copies: 1, By: scaleout.ByRange}
			changes, err := scaleout.Call().Ask(ctx, home, r)
			testbed.Must(t, err)
			if len(changes) != 1 || changes[0].Route.Copies != 1 {
				t.Fatalf("%+v", changes)
			}
			spoil(t, eu, id)
			nimbustest.Until(t, "the route to end", func() bool {
				routes, err := eu.State.Routes(ctx, id)
				return err == nil && routes[changes[0].Task].Copies == 0
			})
			if _, err := scaleout.Call().Ask(ctx, home, r); !strings.Contains(fmt.Sprint(err), why) {
				t.Errorf("gust copy: %v", err)
			}
		})
	}
}
