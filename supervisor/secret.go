// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file keeps the secret that tells this supervisor from others with the same keys. Package cluster says what it opens.

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/localstate"
)

// secretFile lies beside each copy of the id, so that it is kept, moved and restored with that.
const secretFile = "secret"

// homes is implemented by the real cluster state.
type homes interface {
	HasHomes() bool
	LogInToHome(ctx context.Context, secret string) error
}

// logIn sets s.secret and logs in with it, if the cluster needs that.
func (s *Supervisor) logIn(ctx context.Context) (err error) {
	state, ok := s.state.(homes)
	if !ok || !state.HasHomes() {
		return nil
	}
	if s.secret, err = loadSecret(s.cfg.Layout, s.cfg.State.Dir, s.log); err != nil {
		return err
	}
	return state.LogInToHome(ctx, s.secret)
}

// loadSecret returns the supervisor's secret, and creates it if there is none. Call it after loadID.
func loadSecret(layout localstate.Layout, stateDir string, log *zap.Logger) (string, error) {
	own, err := readSecret(layout.ID())
	if err != nil {
		return "", err
	}
	beside := filepath.Join(stateDir, stateIDDir)
	copied := ""
	if stateDir != "" {
		copied, err = readSecret(beside)
	}
	if err != nil && own == "" {
		return "", err
	}
	secret := cmp.Or(own, copied, rand.Text())
	if own == "" {
		if err := writeSecret(layout.ID(), secret); err != nil {
			return "", fmt.Errorf("keep the supervisor's secret: %w", err)
		}
	}
	if stateDir != "" && copied != secret {
		if err := writeSecret(beside, secret); err != nil { // A full disk must not keep the supervisor from adopting its workers.
			log.Warn("cannot copy the supervisor's secret to the directory of keyed state", zap.Error(err))
		}
	}
	return secret, nil
}

// readSecret returns "" if the directory has no secret.
func readSecret(dir string) (string, error) {
	text, err := os.ReadFile(filepath.Join(dir, secretFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("read the supervisor's secret: %w", err)
	}
	return string(text), nil
}

func writeSecret(dir, secret string) error {
	path := filepath.Join(dir, secretFile)
	return atomicfile.Write(path, path+".new", 0o600, []byte(secret))
}
