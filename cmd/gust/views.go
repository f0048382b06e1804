// SPDX-License-Identifier: Apache-2.0

// This file lets commands read events, states and the gateway's report through Nimbus, for users who have no login to ZooKeeper.

package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/cli/stormcli"
	"github.com/gust-stream/gust/internal/control/clusterview"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// eventsPollEvery is how often "gust events --follow" asks Nimbus.
const eventsPollEvery = 2 * time.Second

// errReadZooKeeper means that the command should read the cluster state itself.
var errReadZooKeeper = errors.New("nimbus does not show the cluster state")

// isUserConf reports whether a conf logs in to Nimbus and lacks the daemons' password for ZooKeeper.
func isUserConf(conf config.Conf) bool {
	overTLS := conf.Bool(config.NimbusThriftClientUseTls, false) || conf.Bool(config.NimbusThriftTlsServerOnly, false)
	return (overTLS || thriftauth.Authenticates(conf, thriftauth.Nimbus)) && !conf.Has(config.StormZookeeperAuthPayload)
}

// viewOfNimbus makes one of the calls of package views. It returns errReadZooKeeper unless the conf is a user's, and also if Nimbus is of a
// release without that call.
func viewOfNimbus[A any](ctx context.Context, conf config.Conf, call extension.Method[struct{}, A]) (view A, err error) {
	if !isUserConf(conf) {
		return view, errReadZooKeeper
	}
	nimbus, err := dialNimbus(ctx, conf)
	if err != nil {
		return view, err
	}
	defer hangUp(nimbus)
	view, err = call.Ask(ctx, nimbus.NimbusClient, struct{}{})
	if e, ok := errors.AsType[thrift.TApplicationException](err); ok && e.TypeId() == thrift.UNKNOWN_METHOD {
		return view, errReadZooKeeper
	}
	return view, stormcli.Explain(err)
}

// fromNimbus prints the events that Nimbus shows to the user. It may return errReadZooKeeper before it has printed anything.
func (p *eventPrinter) fromNimbus(ctx context.Context, conf config.Conf, follow bool) error {
	events, err := viewOfNimbus(ctx, conf, clusterview.Events())
	if err != nil {
		return err
	}
	if !follow {
		return p.list(events)
	}
	for {
		if err := p.lines(p.fresh(events)); err != nil {
			return err
		}
		if err := clock.Wait(ctx, eventsPollEvery); err != nil {
			return quiet(err)
		}
		// Other errors pass when the next leader is ready.
		if events, err = viewOfNimbus(ctx, conf, clusterview.Events()); extension.CodeOf(err) == extension.Denied {
			return err
		}
	}
}

// readable returns the text of an error, with the message of a refusal in place of its Thrift form.
func readable(err error) string {
	if denied, ok := errors.AsType[*storm.AuthorizationException](err); ok {
		return strings.Replace(err.Error(), denied.Error(), denied.Msg, 1)
	}
	return err.Error()
}
