// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs a dataflow whose records and replicas travel over authenticated and encrypted connections.

package dataflow

import (
	"maps"
	"testing"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
)

func TestExactOverProtectedConnections(t *testing.T) {
	ca := pkitest.New(t)
	conf := ca.Must(t, "worker", pkitest.Valid).Workers()
	maps.Copy(conf, ca.Must(t, "daemon", pkitest.Valid).Machine(config.GustStateTls))
	conf[config.StormMessagingNettyAuthentication] = true
	c := rig.Start(t, rig.Options{Supervisors: []string{"one", "two"}, More: pkitest.Lines(conf)})
	j := submit(t, c, "sums", "")
	j.Must(j.StopAt("after-state-prepare").Kill())
	j.progress()
	j.expectExact()
}
