// SPDX-License-Identifier: Apache-2.0

// This file tests the codes of workers' exits.

package supervisor

import (
	"syscall"
	"testing"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/supervisor/container"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestCauseOfExit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		exit  container.Exit
		words string
		want  errcode.Code
	}{
		{container.Exit{Known: true, Code: monitor.PlannedExit}, "Picked up JAVA_TOOL_OPTIONS", errcode.PlannedExit},
		{container.Exit{Known: true, Code: 1}, "no such class", errcode.ExplainedExit},
		{container.Exit{Known: true, Code: 1}, "", errcode.UnexplainedExit},
		{container.Exit{Known: true, Code: -1, Signal: syscall.SIGKILL}, "", errcode.Other},
		{container.Exit{}, "", errcode.Other},
	} {
		if got := causeOfExit(c.exit, c.words); got != c.want {
			t.Errorf("%v with %q: got %s, want %s", c.exit, c.words, got, c.want)
		}
	}
}
