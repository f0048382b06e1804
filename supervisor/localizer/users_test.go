// SPDX-License-Identifier: Apache-2.0

package localizer

// Tests of who is let into a topology's directory.

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/localstate"
)

func TestAnAssignmentCannotNameAnotherOwner(t *testing.T) {
	t.Parallel()
	cfg := Config{Layout: localstate.Layout{Local: t.TempDir()}}
	err := cfg.admit(&osuser.Account{Name: "bob", UID: 1, GID: 1}, &Topology{Dir: t.TempDir(), Conf: config.Conf{config.TopologySubmitterUser: "ann"}})
	if err == nil || !strings.Contains(err.Error(), `its conf "ann"`) {
		t.Errorf("admit: %v", err)
	}
}
