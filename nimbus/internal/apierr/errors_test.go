// SPDX-License-Identifier: Apache-2.0

package apierr_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/thrift/extension"
)

func TestOnlyTemporaryRefusalsAreUnavailable(t *testing.T) {
	t.Parallel()
	for _, err := range []error{apierr.ErrNotLeader, apierr.ErrNotReady, apierr.ErrNoSession} {
		if code := extension.CodeOf(fmt.Errorf("move: %w", err)); code != extension.Unavailable {
			t.Errorf("%q has the code %q", err, code)
		}
	}
	if code := extension.CodeOf(apierr.Refuse("no such supervisor")); code != "" {
		t.Errorf("an ordinary refusal has the code %q", code)
	}
	if !errors.Is(apierr.ErrNoSession, cluster.ErrUnreachable) {
		t.Error("a lost session is not reported as an unreachable ZooKeeper")
	}
}
