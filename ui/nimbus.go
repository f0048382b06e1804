// SPDX-License-Identifier: Apache-2.0

// This file calls Nimbus: connections, calls that many want at once, and what kind of Nimbus it is.

package ui

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// seedPatience is how long a seed has to name the leader.
	seedPatience = 3 * time.Second
	// kindAge is how long it is believed what kind of Nimbus there is.
	kindAge = 10 * time.Second
)

// nimbus gives a client of the leader for one goroutine. It holds nothing, so it need not be closed.
func (s *Server) nimbus() *storm.NimbusClient { return storm.NewNimbusClient(s.pool) }

// clusterInfo makes one call for all requests of a user that want it at that moment; so none of them may change it.
func (s *Server) clusterInfo(ctx context.Context) (*storm.ClusterSummary, error) {
	value, err := s.shared(ctx, s.clusterFlight(ctx), func() (any, error) { return s.nimbus().GetClusterInfo(ctx) })
	info, _ := value.(*storm.ClusterSummary)
	return info, err
}

// clusterFlight is the key of the caller's call for the summary of the cluster.
func (s *Server) clusterFlight(ctx context.Context) string { return "cluster for " + s.pool.user(ctx) }

// shared gives what ask gives, or what another request's gives that is under way with the same key.
func (s *Server) shared(ctx context.Context, key string, ask func() (any, error)) (any, error) {
	for {
		value, err, _ := s.flights.Do(key, ask)
		if errors.Is(err, context.Canceled) && ctx.Err() == nil {
			continue // who made the call has hung up
		}
		return value, err
	}
}

// nulls is a thrift.TClient that leaves empty strings out of a call. Storm's Nimbus tells null from "", and generated Go cannot send null.
type nulls struct{ thrift.TClient }

func (n nulls) Call(ctx context.Context, method string, args, result thrift.TStruct) (thrift.ResponseMeta, error) {
	return n.TClient.Call(ctx, method, nullArgs{args}, result)
}

type nullArgs struct{ thrift.TStruct }

func (a nullArgs) Write(ctx context.Context, out thrift.TProtocol) error {
	return a.TStruct.Write(ctx, &nullWriter{TProtocol: out})
}

// nullWriter holds the head of a string field back until it has seen the value. It is for structs without containers.
type nullWriter struct {
	thrift.TProtocol
	field int16
}

func (w *nullWriter) WriteFieldBegin(ctx context.Context, name string, kind thrift.TType, id int16) error {
	if w.field = id; kind == thrift.STRING {
		return nil
	}
	return w.TProtocol.WriteFieldBegin(ctx, name, kind, id)
}

func (w *nullWriter) WriteString(ctx context.Context, value string) error {
	if value == "" {
		return nil
	}
	return errors.Join(w.TProtocol.WriteFieldBegin(ctx, "", thrift.STRING, w.field), w.TProtocol.WriteString(ctx, value))
}

// nimbusWithNulls is nimbus for the calls in which null stands for all, or for nobody.
func (s *Server) nimbusWithNulls() *storm.NimbusClient { return storm.NewNimbusClient(nulls{s.pool}) }

// nimbusKind is what Nimbus said of its conf when it last answered.
type nimbusKind struct {
	mu    sync.Mutex
	conf  config.Conf // nil until it has; guarded by mu
	asked time.Time   // guarded by mu
}

// nimbusHas refuses where Nimbus is known to lack a key of gust's. A dead one is no reason to keep back what the cluster state has.
func (s *Server) nimbusHas(ctx context.Context, key string) error {
	k := &s.kind
	k.mu.Lock()
	defer k.mu.Unlock()
	if time.Since(k.asked) > kindAge {
		limited, cancel := context.WithTimeout(ctx, seedPatience)
		defer cancel()
		text, err := s.nimbus().GetNimbusConf(limited)
		if conf, bad := s.confs.read(text); err == nil && bad == nil {
			k.conf = conf.values
		}
		if ctx.Err() == nil {
			k.asked = time.Now()
		}
	}
	switch {
	case k.conf == nil || k.conf.Has(key):
		return nil
	case k.conf.Has(config.GustNimbusDetectionTimeoutSecs):
		return refuse(http.StatusNotImplemented, "not available: Nimbus is an older gust, which does not know %s", key)
	}
	return refuse(http.StatusNotImplemented, "not available: this route is gust's own, and Nimbus is Apache Storm's")
}
