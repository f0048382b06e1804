// SPDX-License-Identifier: Apache-2.0

// The claim that keeps two Nimbuses from running under one address, as after a clone.

package nimbus

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/znode/claim"
)

// underOwnAddress calls work for as long as no other Nimbus has the address of n. That is all of its identity: a clone with another
// address is a standby like any other, whose blobs are checked against the cluster state.
func underOwnAddress(ctx context.Context, n *Nimbus, work func(context.Context) error) error {
	identity := claim.Identity{
		Kind: "Nimbus", ID: n.self.Addr(), Host: n.self.Host, Dir: filepath.Join(n.cfg.LocalDir, "nimbus"),
		Remedy: "give its machine a host name of its own, or set " + config.StormLocalHostname + ", and start it again",
	}
	worked := false
	err := claim.Hold(ctx, n.unfenced, identity, n.log, func(ctx context.Context) error {
		worked = true
		return work(ctx)
	})
	if !worked {
		return errors.Join(err, n.closePorts())
	}
	return err
}
