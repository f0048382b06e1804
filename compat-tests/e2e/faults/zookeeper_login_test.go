// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs a Java worker and Storm's Nimbus with a secured ZooKeeper.

package faults

import (
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
)

func TestJavaWorkersOfASecuredZooKeeper(t *testing.T) {
	stores := zktest.NewStores(t)
	more := []string{
		"storm.zookeeper.auth.scheme: digest", `storm.zookeeper.auth.payload: "daemons:sesame"`, "gust.zookeeper.login.required: true",
		"storm.zookeeper.ssl.enable: true", "storm.zookeeper.ssl.hostnameVerification: true",
	}
	for key, path := range map[string]string{
		"storm.zookeeper.ssl.keystore": stores.Client, "storm.zookeeper.ssl.truststore": stores.Trust,
		"gust.tls.keystore": stores.Server, "gust.tls.truststore": stores.Trust,
	} {
		more = append(more, key+".path: "+path, key+".password: "+zktest.Password)
	}
	s := open(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 1, More: more})
	testbed.Must(t, s.Start(t.Context()))
	steady := s.NewSteady("secured", 1)
	testbed.Must(t, steady.Submit(t.Context()))
	testbed.Must(t, steady.Flow(t.Context(), 50, jvmLimit))
}

// Storm's Nimbus stores a topology for gust's supervisor. gust's Nimbus continues with those znodes, and then Storm's with gust's.
func TestStormAndGustShareASecuredZooKeeper(t *testing.T) {
	s := open(t, gustcluster.Options{
		Dir: t.TempDir(), Slots: 1, Supervisors: map[string]string{"one": "localhost"}, Stock: map[string]bool{},
		More: []string{
			"storm.zookeeper.auth.scheme: digest", `storm.zookeeper.auth.payload: "daemons:sesame"`,
			`storm.zookeeper.superACL: "digest:daemons:tD7Mhs8sumTKcZCZVbMnuPMHlwo="`,
		},
	})
	ctx := t.Context()
	s.Stock[gustcluster.Nimbus] = true
	testbed.Must(t, s.Start(ctx))
	steady := s.NewSteady("shared", 1)
	testbed.Must(t, steady.Submit(ctx))
	for _, stock := range []bool{false, true} {
		s.Daemon(gustcluster.Nimbus).Stop()
		s.Stock[gustcluster.Nimbus] = stock
		testbed.Must(t, s.StartDaemon(ctx, gustcluster.Nimbus))
		testbed.Must(t, steady.Flow(ctx, 50, jvmLimit))
		if id, err := s.TopologyID(ctx, steady.Name); err != nil || id != steady.ID {
			t.Fatalf("Nimbus lists %q: %v", id, err)
		}
	}
}

func TestStormsSupervisorUnderAZooKeeperLogin(t *testing.T) {
	s := open(t, gustcluster.Options{
		Dir: t.TempDir(), Slots: 1, Supervisors: map[string]string{"one": "localhost"}, Stock: map[string]bool{"one": true},
		More: []string{"storm.zookeeper.auth.scheme: digest", `storm.zookeeper.auth.payload: "daemons:sesame"`, "gust.zookeeper.login.required: true"},
	})
	testbed.Must(t, s.Start(t.Context()))
	steady := s.NewSteady("shared", 1)
	testbed.Must(t, steady.Submit(t.Context()))
	testbed.Must(t, steady.Flow(t.Context(), 50, jvmLimit))
}
