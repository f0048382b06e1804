// SPDX-License-Identifier: Apache-2.0

// This file lets commands read events, states and the gateway's report through Nimbus, for users who have no login to ZooKeeper.

package command

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// EventsPollEvery is how often "gust events --follow" asks Nimbus.
const EventsPollEvery = 2 * time.Second

// ErrReadZooKeeper means that the command should read the cluster state itself.
var ErrReadZooKeeper = errors.New("nimbus does not show the cluster state")

// IsUserConf reports whether a conf logs in to Nimbus and lacks the daemons' password for ZooKeeper.
func IsUserConf(conf config.Conf) bool {
	overTLS := conf.Bool(config.NimbusThriftClientUseTls, false) || conf.Bool(config.NimbusThriftTlsServerOnly, false)
	return (overTLS || thriftauth.Authenticates(conf, thriftauth.Nimbus)) && !conf.Has(config.StormZookeeperAuthPayload)
}

// ViewOfNimbus makes one of the calls of package views. It returns errReadZooKeeper unless the conf is a user's, and also if Nimbus is of a
// release without that call.
func ViewOfNimbus[A any](ctx context.Context, conf config.Conf, call extension.Method[struct{}, A]) (view A, err error) {
	if !IsUserConf(conf) {
		return view, ErrReadZooKeeper
	}
	nimbus, err := DialNimbus(ctx, conf)
	if err != nil {
		return view, err
	}
	defer HangUp(nimbus)
	view, err = call.Ask(ctx, nimbus.NimbusClient, struct{}{})
	if e, ok := errors.AsType[thrift.TApplicationException](err); ok && e.TypeId() == thrift.UNKNOWN_METHOD {
		return view, ErrReadZooKeeper
	}
	return view, stormcli.Explain(err)
}

// Readable returns the text of an error, with the message of a refusal in place of its Thrift form.
func Readable(err error) string {
	if denied, ok := errors.AsType[*storm.AuthorizationException](err); ok {
		return strings.Replace(err.Error(), denied.Error(), denied.Msg, 1)
	}
	return err.Error()
}
