// SPDX-License-Identifier: Apache-2.0

// Whether a cluster has tokens, and the verifiers of its daemons.

package workertoken

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// LifetimeKey is Storm's, although its tables of keys do not list it.
	LifetimeKey = "storm.worker.token.life.time.hours"
	// maxLifetimeHours keeps a lifetime within the range of a time.Duration.
	maxLifetimeHours = 1_000_000
)

// takesTokens reports whether a daemon accepts tokens on one of the ports. As in Storm, that takes a ZooKeeper with ACLs, because anybody
// could read and write the keys otherwise.
func takesTokens(conf config.Conf, zooKeeper cluster.Config, ports ...thriftauth.Port) bool {
	return zooKeeper.Authenticated() && slices.ContainsFunc(ports, func(port thriftauth.Port) bool { return thriftauth.AcceptsTokens(conf, port) })
}

// Lifetime returns how long the tokens that Nimbus issues are valid, or 0 if it issues none. Storm considers only Nimbus's own ports.
func Lifetime(conf config.Conf) (time.Duration, error) {
	if !takesTokens(conf, cluster.ConfigFrom(conf), thriftauth.Nimbus, thriftauth.NimbusTLS, thriftauth.Supervisor, thriftauth.DRPCInvocations) {
		return 0, nil
	}
	if conf[LifetimeKey] == nil {
		return 24 * time.Hour, nil
	}
	hours := conf.Int(LifetimeKey, 0)
	if hours < 1 || hours > maxLifetimeHours {
		return 0, fmt.Errorf("conf key %s: it must be a number of hours from 1 to %d", LifetimeKey, maxLifetimeHours)
	}
	return time.Duration(hours) * time.Hour, nil
}

// VerifierFor returns the Verifier of a daemon, or nil if that accepts no tokens. The daemon gives it the keys with Use or with Run.
func VerifierFor(conf config.Conf, service Service) *Verifier {
	childopts, ports := config.NimbusChildopts, []thriftauth.Port{thriftauth.Nimbus, thriftauth.NimbusTLS}
	switch service { //nolint:exhaustive // Nimbus is the default
	case Supervisor:
		childopts, ports = config.SupervisorChildopts, []thriftauth.Port{thriftauth.Supervisor}
	case DRPC:
		childopts, ports = config.DrpcChildopts, []thriftauth.Port{thriftauth.DRPCInvocations}
	}
	zooKeeper := cluster.ConfigFor(conf, childopts)
	if !takesTokens(conf, zooKeeper, ports...) {
		return nil
	}
	v := NewVerifier(nil, service, time.Now)
	v.zooKeeper = zooKeeper
	return v
}

// OrNil returns v as the argument of [thriftauth.Serve], which is nil if v is.
func (v *Verifier) OrNil() thriftauth.TokenVerifier {
	if v == nil {
		return nil
	}
	return v
}

// Run reads the keys through a ZooKeeper session of its own, for a daemon that has none. It keeps trying to connect, and returns when
// ctx ends. v must come from VerifierFor.
func (v *Verifier) Run(ctx context.Context, log *zap.Logger) {
	for failures := 0; ctx.Err() == nil; failures++ {
		state, err := cluster.Connect(ctx, v.zooKeeper, log)
		switch {
		case err == nil:
			v.Use(state)
			<-ctx.Done()
			state.Close()
		case ctx.Err() == nil:
			log.Error("worker tokens are refused, because their keys in ZooKeeper cannot be reached", zap.Error(err))
			_ = clock.Wait(ctx, backoff.Delay(time.Second, 30*time.Second, failures)) // The loop notices the end of ctx.
		}
	}
}
