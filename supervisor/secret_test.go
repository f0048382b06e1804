// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file checks that a supervisor's secret lasts as long as its id.

import (
	"os"
	"path/filepath"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/localstate"
)

func TestTheSecretStaysWithTheID(t *testing.T) {
	t.Parallel()
	layout := localstate.Layout{Local: t.TempDir()}
	stateDir := t.TempDir()
	load := func() [2]string {
		id, err := loadID(layout, stateDir, zap.NewNop())
		if err != nil {
			t.Fatal(err)
		}
		secret, err := loadSecret(layout, stateDir, zap.NewNop())
		if err != nil || secret == "" {
			t.Fatalf("the secret is %q: %v", secret, err)
		}
		return [2]string{id, secret}
	}
	first := load()
	for _, lost := range []string{layout.ID(), filepath.Join(stateDir, stateIDDir), layout.ID()} {
		if info, err := os.Stat(filepath.Join(lost, secretFile)); err != nil || info.Mode() != 0o600 {
			t.Fatalf("the secret in %s is %v: %v", lost, info, err)
		}
		if err := os.RemoveAll(lost); err != nil {
			t.Fatal(err)
		}
		if again := load(); again != first {
			t.Errorf("without %s, %v has become %v", lost, first, again)
		}
	}
}
