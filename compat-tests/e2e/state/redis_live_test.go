// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file compares gust's state with Storm's Redis state.

package state

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestRedis(t *testing.T) {
	path := compile(t, "redis", redisJars(t))
	port, socket := redis(t), newServed(t, nil, false).socket
	run := func(t *testing.T, args ...string) string {
		t.Helper()
		cmd := exec.Command("java", append([]string{
			"-Xmx128m", "-XX:+UseSerialGC", "-Dorg.apache.logging.log4j.level=OFF", "-cp", path,
			"io.github.guststream.state.Compare", socket, strconv.Itoa(port),
		}, args...)...)
		var out, errs strings.Builder
		cmd.Stdout, cmd.Stderr = &out, &errs
		if err := cmd.Run(); err != nil {
			t.Fatalf("%v: %v\n%s%s", args, err, out.String(), errs.String())
		}
		return out.String()
	}
	t.Run("agreement", func(t *testing.T) {
		seed := time.Now().UnixNano()
		t.Logf("seed %d", seed)
		if out := run(t, strconv.FormatInt(seed, 10), "150"); out != "agreed\n" {
			t.Error(out)
		}
	})
	t.Run("differences", func(t *testing.T) {
		if diff := cmp.Diff(differences, run(t, "differences")); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}
