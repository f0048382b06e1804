// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs "gust demo --sites".

package dataflow

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestTheDemoOfSitesStaysExactOverACutLink(t *testing.T) {
	testbed.NeedRoot(t, "to give the demo's default ports a network namespace")
	testbed.NeedProgram(t, "ip", "make setup")
	tmp := t.TempDir()
	demo, err := testbed.Start(testbed.Command{
		Name: "demo", Log: filepath.Join(t.TempDir(), "demo.out"), Env: []string{"TMPDIR=" + tmp},
		Argv: []string{"unshare", "--net", "sh", "-c", `ip link set lo up && exec "$0" demo --sites 3 --seconds 3600`, testbed.Gust(t)},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(demo.Stop)
	for _, pattern := range []string{
		`us +asia +count +partial results +unreachable .* holds event time back`,
		`(?s)is restored.*us +asia +count +partial results +connected .*60000 +[1-9]\d\.\d s +exact`,
	} {
		testbed.Poll{Limit: 3 * time.Minute, Every: time.Second, Explain: demo.Output}.Check(t, pattern, func() (bool, error) {
			return regexp.MustCompile(pattern).MatchString(demo.Output()), demo.Ended()
		})
	}
	demo.Stop()
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 || strings.Contains(demo.Output(), "WRONG") {
		t.Errorf("the demo has left %v (%v), and said:\n%s", left, err, demo.Output())
	}
}
