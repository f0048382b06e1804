// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs Go workers with Netty's authentication and TLS, alone and beside a Java worker.

package goworker

import (
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
)

func TestProtectedWorkers(t *testing.T) {
	for _, engine := range []string{"go", "java"} {
		t.Run(engine, func(t *testing.T) {
			r, _ := newRig(t)
			conf := pkitest.New(t).Must(t, "worker", pkitest.Valid).Workers()
			conf[config.StormMessagingNettyAuthentication], conf[config.TopologyWorkers] = true, 2
			// Only Java workers check host names, so the check keeps every component on Java that does not ask for Go.
			conf[config.StormMessagingNettyTlsHostnameVerification] = engine == "java"
			code := wordCount()
			code.Bolts["split"].Common.JSONConf = new(`{"gust.topology.worker.engine": "` + engine + `"}`)
			code.Bolts["count"].Common.JSONConf = new(`{"gust.topology.worker.engine": "go"}`)
			r.submitWith(code, conf, map[string]string{
				"sentences.py": "testdata/sentences.py", "split.py": "testdata/split.py", "count.py": "testdata/count.py",
			})
			r.goesOn()
			if goWorkers, want := len(r.workers()), map[string]int{"go": 2, "java": 1}[engine]; goWorkers != want {
				t.Errorf("%d Go workers run, want %d", goWorkers, want)
			}
		})
	}
}
