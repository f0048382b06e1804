// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs Java workers in a cluster that has a ZooKeeper login, and in one whose workers authenticate to each other.

package faults

import (
	"errors"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestJavaWorkersUnderAZooKeeperLogin(t *testing.T) {
	s := open(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 1, More: []string{
		"storm.zookeeper.auth.scheme: digest", `storm.zookeeper.auth.payload: "daemons:sesame"`,
	}})
	testbed.Must(t, s.Start(t.Context()))
	steady := s.NewSteady("secured", 1)
	testbed.Must(t, steady.Submit(t.Context()))
	testbed.Must(t, steady.Flow(t.Context(), 50, jvmLimit))
	anonymous, err := s.State(t.Context())
	if err == nil {
		defer anonymous.Close()
		err = anonymous.AddEvents(t.Context(), []cluster.Event{{Kind: cluster.ConfWarning}})
	}
	if !errors.Is(err, zk.ErrNoAuth) {
		t.Errorf("a client without the login got %v, want %v", err, zk.ErrNoAuth)
	}
}

func TestJavaWorkersAuthenticateToEachOther(t *testing.T) {
	s := open(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 2, More: []string{"storm.messaging.netty.authentication: true"}})
	testbed.Must(t, s.Start(t.Context()))
	steady := s.NewSteady("secured", 2)
	testbed.Must(t, steady.Submit(t.Context()))
	_, err := steady.Await(t.Context(), jvmLimit)
	testbed.Must(t, err)
	testbed.Must(t, steady.Flow(t.Context(), 50, lostLimit))
}
