// SPDX-License-Identifier: Apache-2.0

// This file has the exchange in which a primary confirms its state, before another copy is deleted. stateapi/replica/gate.go has the rules.

package peer

import (
	"context"
	"errors"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// confirm answers kindConfirm.
func (k *ReplicaHost) confirm(ctx context.Context, h head) replica.Age {
	if k.local == nil {
		return replica.Age{}
	}
	return k.local.confirm(ctx, h.Task.Name, h.Stamp)
}

// confirm returns the age up to which this machine vouches for a state as its primary, or zero. It waits up to confirmWait, because a former
// primary asks at the moment at which its successor opens the state.
func (p *Peers) confirm(ctx context.Context, name stateapi.Name, asked replica.Stamp) (confirmed replica.Age) {
	t := p.find(name)
	if t == nil {
		return replica.Age{}
	}
	ctx, cancel := context.WithTimeout(ctx, confirmWait)
	defer cancel()
	t.await(ctx, func() bool {
		if t.record != nil && t.record.Config.Owner == p.Self {
			confirmed = t.record.Confirm(t.primary, asked)
		}
		return confirmed.Change != 0
	})
	return confirmed
}

// askPrimary returns the age that the record's primary confirms, which is zero if it confirms none. An error means that it is unreachable.
// The request has a connection of its own, so that it delays no commit.
func (p *Peers) askPrimary(ctx context.Context, w replica.SetRecord) (replica.Age, error) {
	primary := w.Config.Owner
	if primary == p.Self {
		return p.confirm(ctx, w.Def.Name, w.Config.Stamp()), nil
	}
	ctx, cancel := context.WithTimeout(ctx, confirmWait+dialTimeout)
	defer cancel()
	l := &link{
		key:   p.Key,
		tls:   p.TLS,
		addr:  func(ctx context.Context) (string, error) { return p.Control.Addr(ctx, primary) },
		hello: head{Kind: kindHello, From: p.Self + "/" + kindConfirm + replica.Peer("/"+w.Def.Key()), To: primary, Generation: time.Now().UnixNano()},
	}
	defer l.close()
	answer, err := l.call(ctx, head{Kind: kindConfirm, Task: w.Def, Stamp: w.Config.Stamp()})
	if errors.Is(err, errRefused) { // Releases up to 0.6.0 do not know the request.
		return replica.Age{}, nil
	}
	return answer.Age, err
}

// confirmOrOffer returns the age that the record's primary confirms, or zero. If the primary is unreachable, it tells Nimbus of this
// machine's data, which may be the last. It adds that primary to unreachable, and does not ask a primary that is listed there.
func (p *Peers) confirmOrOffer(ctx context.Context, w replica.SetRecord, unreachable map[replica.Peer]bool) replica.Age {
	if !unreachable[w.Config.Owner] {
		confirmed, err := p.askPrimary(ctx, w)
		if err == nil {
			return confirmed
		}
		unreachable[w.Config.Owner] = true
	}
	if err := p.offer(ctx, w); err != nil && ctx.Err() == nil {
		p.log.Warn("cannot report the older data of an unavailable state", zap.Any("state", w.Def.Name), zap.Error(err))
	}
	return replica.Age{}
}
