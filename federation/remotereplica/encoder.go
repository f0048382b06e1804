// SPDX-License-Identifier: Apache-2.0

// This file keeps a state that Kryo has written from being created here under the Java provider's newer encoder.

package remotereplica

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/stateapi"
)

// checkEncoder refuses the Java provider's first choice of encoder if the state's keys are about to come from a replica with another.
// The provider then asks again with Kryo. This must precede the replica-set record, which keeps the encoder of the first request.
func (c *Replicator) checkEncoder(ctx context.Context, def stateapi.Definition) error {
	if c.site == "" || def.Encoder != fieldstate.KeyValueEncoder || isFiller(ctx) || !c.lacksRecord(ctx, def.Name) {
		return nil
	}
	err := c.refresh(ctx, clusterTimeout)
	c.mu.Lock()
	p, multiSite := c.placementOf(def)
	c.mu.Unlock()
	differs := false
	if err == nil && multiSite && p.here {
		differs, err = c.replicaHasOtherEncoder(ctx, p)
	}
	switch {
	case err != nil:
		//nolint:errorlint // err is not wrapped, so that the client retries whatever the cause
		return fmt.Errorf("look for a remote replica of the state (%v): %w", err, stateapi.ErrNotReady)
	case differs:
		return fmt.Errorf("the remote replica's encoder is not %q: %w", def.Encoder, stateapi.ErrEncoder)
	}
	return nil
}

// lacksRecord reports whether a state is new to this site. While the cluster state is unreachable, existing states must keep
// opening, and no new one can be recorded.
func (c *Replicator) lacksRecord(ctx context.Context, name stateapi.Name) bool {
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	w, err := c.cluster.StateWord(ctx, name)
	return err == nil && !w.Exists()
}

// replicaHasOtherEncoder asks about the replica that moved with the task, and then about the one in the standby site.
func (c *Replicator) replicaHasOtherEncoder(ctx context.Context, p statePlacement) (bool, error) {
	if p.Stamp(p.hello.Task) != "" {
		if h, err := c.probe(ctx, p.Host, p.hello); err != nil || h.Hello.Shards != 0 {
			return h.Hello.Encoder != p.hello.Encoder, err
		}
	}
	hello := p.hello
	hello.Site, hello.Shards, hello.Restore = p.Plan.Placement.Standbys[c.site], 0, originOf(p.Record, p.component, p.hello.Task)
	if hello.Site == "" {
		return false, nil
	}
	conn, err := c.dial(ctx, p.Host, hello)
	switch {
	case err == nil:
		_ = conn.Close() // only a request was written, so the error does not matter
		return false, nil
	case errcode.Of(err) == errcode.OtherEncoder:
		return true, nil
	case isNoReplica(err):
		return false, nil
	}
	return false, fmt.Errorf("ask site %s: %w", hello.Site, err)
}
