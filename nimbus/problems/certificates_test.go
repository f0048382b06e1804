// SPDX-License-Identifier: Apache-2.0

// This file tests the problem of certificates that expire.

package problems_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestTheCertificatesOfAllMachinesAreOneProblem(t *testing.T) {
	t.Parallel()
	on := func(host string, ends int64) problems.Expiry {
		return problems.Expiry{Host: host, File: "/etc/" + host, Subject: "CN=" + host, Ends: ends}
	}
	for now, want := range map[int64]monitor.Severity{1000: monitor.Warning, 2500: monitor.Critical} {
		site := problems.Site{Now: time.UnixMilli(now), Expiries: []problems.Expiry{on("b", 3000), on("a", 2000), on("b", 4000)}}
		list := new(problems.Watch).Poll(&site)
		if len(list) != 1 {
			t.Fatalf("got %+v, want one problem", list)
		}
		if list[0].Severity != want {
			t.Errorf("at %d: got %s, want %s", now, list[0].Severity, want)
		}
		for _, part := range []string{"CN=a in /etc/a", "1 other machine"} {
			if !strings.Contains(list[0].Why, part) {
				t.Errorf("got the cause %q, want %q in it", list[0].Why, part)
			}
		}
	}
}
