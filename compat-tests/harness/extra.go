// SPDX-License-Identifier: Apache-2.0

// This file adds to a stock cluster what tests of migrations need.

package harness

import (
	"context"
)

// StartClass runs another main class of stock Storm with the cluster's storm.yaml, as a part that Kill can end, and waits until it listens.
func (s *Stock) StartClass(ctx context.Context, part Part, class string, port int) error {
	return s.startClass(ctx, part, class, "96m", port)
}

// WriteConf writes storm.yaml, which Start does too.
func (s *Stock) WriteConf() error { return s.settings.write() }

// Mixed returns the same cluster as one whose parts can be swapped for gust's.
func (s *Stock) Mixed() (*Mixed, error) {
	binary, err := Binary()
	return &Mixed{Stock: s, binary: binary, ours: map[Part]bool{}}, err
}

// Become starts gust's daemon in the place of one that has been killed.
func (m *Mixed) Become(ctx context.Context, part Part) error {
	m.ours[part] = true
	return m.Restart(ctx, part)
}
