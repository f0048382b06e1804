// SPDX-License-Identifier: Apache-2.0

// This file tests that an import checks the supervisors' memory.

package backup_test

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/state/backup"
	"github.com/gust-stream/gust/internal/state/relay"
)

func TestAnImportThatDoesNotFitSendsNothing(t *testing.T) {
	t.Parallel()
	load := &relay.Load{Nodes: []string{"a"}, Free: relay.Room{"a": 3 << 30}}
	m := &backup.Manifest{States: []backup.State{{Bytes: 2 << 30}, {Bytes: 2 << 30}}}
	if err := backup.Import(t.Context(), load, nil, m, backup.Options{}); err == nil || !strings.Contains(err.Error(), "of memory") {
		t.Errorf("the import returned %v", err)
	}
}
