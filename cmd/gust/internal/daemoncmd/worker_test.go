// SPDX-License-Identifier: Apache-2.0

package daemoncmd

// Tests of the arguments of "gust worker".

import (
	"errors"
	"testing"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
)

func TestAWorkerTakesAnIDThatBeginsWithAHyphen(t *testing.T) {
	t.Parallel()
	cmd := NewWorker()
	cmd.SetArgs([]string{"-remote-1-1796000000", "node", "6628", "6700", "8a1d7c52"})
	cmd.SilenceErrors = true
	cmd.SilenceUsage = true
	// The worker itself ends, because no supervisor has prepared its directory.
	if err := cmd.ExecuteContext(t.Context()); !errors.As(err, new(command.ExitError)) {
		t.Errorf("the worker was not started: %v", err)
	}
}
