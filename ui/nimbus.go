// SPDX-License-Identifier: Apache-2.0

// This file calls Nimbus: connections, calls that many want at once, and what kind of Nimbus it is.

package ui

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	mostCalls = 8
	// seedPatience is how long a seed has to name the leader.
	seedPatience = 3 * time.Second
	// connectionAge is how long a connection is used.
	connectionAge = time.Minute
	// leadershipAge is how long a connection is used before its Nimbus is asked again whether it leads. A Nimbus goes on answering
	// when another one has become the leader.
	leadershipAge = time.Second
	// kindAge is how long it is believed what kind of Nimbus there is.
	kindAge = 10 * time.Second

	clusterFlight = "getClusterInfo"
)

// nimbus gives a client of the leader for one goroutine. It holds nothing, so it need not be closed.
func (s *Server) nimbus() *storm.NimbusClient { return storm.NewNimbusClient(s.pool) }

// pool is a thrift.TClient that many may call at once.
type pool struct {
	cfg   leader.Config
	calls chan struct{} // has a mark for each call
	idle  chan connection
}

type connection struct {
	*leader.Nimbus
	made, confirmed time.Time
}

func newPool(cfg leader.Config) *pool {
	cfg.RPC.MaxFrame = max(cfg.RPC.MaxFrame, rpc.LargeFrame)
	return &pool{cfg: cfg, calls: make(chan struct{}, mostCalls), idle: make(chan connection, mostCalls)}
}

// Call asks on a connection that is there, and again on a new one if that was dead. What changes something must not be sent twice, and
// only to who leads now, so it always gets a new one.
func (p *pool) Call(ctx context.Context, method string, args, result thrift.TStruct) (meta thrift.ResponseMeta, err error) {
	select {
	case p.calls <- struct{}{}:
		defer func() { <-p.calls }()
	case <-ctx.Done():
		return meta, fmt.Errorf("no answer from Nimbus to %d earlier calls: %w", mostCalls, ctx.Err())
	}
	done := false
	if strings.HasPrefix(method, "get") {
		if c, ok := p.take(); ok && p.confirm(ctx, &c) {
			done, err = p.call(ctx, c, method, args, result)
		}
	}
	if !done && (err == nil || ctx.Err() == nil && !errors.Is(err, context.DeadlineExceeded)) {
		var c connection
		if c, err = p.dial(ctx); err == nil {
			done, err = p.call(ctx, c, method, args, result)
		}
	}
	if !done {
		err = fmt.Errorf("no answer from Nimbus: %w", err)
	}
	return meta, err
}

func (p *pool) take() (connection, bool) {
	for {
		select {
		case c := <-p.idle:
			if time.Since(c.made) < connectionAge {
				return c, true
			}
			_ = c.Close() // it is given up anyway
		default:
			return connection{}, false
		}
	}
}

// confirm reports whether the Nimbus of a connection still leads. If not, it closes that connection and all idle ones.
func (p *pool) confirm(ctx context.Context, c *connection) bool {
	if time.Since(c.confirmed) < leadershipAge {
		return true
	}
	stop := c.CloseWhenReplaced(ctx, p.findLeader)
	leads := c.Leads(ctx)
	stop()
	c.confirmed = time.Now()
	if !leads {
		_ = c.Close() // it is given up anyway
		p.drop()
	}
	return leads
}

// call says whether Nimbus has answered, be it with an error.
func (p *pool) call(ctx context.Context, c connection, method string, args, result thrift.TStruct) (answered bool, err error) {
	stop := c.CloseWhenReplaced(ctx, p.findLeader)
	_, err = c.Client_().Call(ctx, method, args, result)
	stop()
	if _, refused := errors.AsType[thrift.TApplicationException](err); err != nil && !refused {
		_ = c.Close() // it is broken
		if !errors.Is(err, context.Canceled) {
			p.drop() // the others lead to the same Nimbus
		}
		return false, err
	}
	select {
	case p.idle <- c:
	default:
		_ = c.Close() // there are enough
	}
	return true, err
}

func (p *pool) findLeader(ctx context.Context) (*leader.Nimbus, error) {
	ctx, cancel := context.WithTimeout(ctx, seedPatience*time.Duration(max(len(p.cfg.Seeds), 1)))
	defer cancel()
	return leader.Dial(ctx, p.cfg)
}

func (p *pool) dial(ctx context.Context) (connection, error) {
	nimbus, err := p.findLeader(ctx)
	if err != nil {
		return connection{}, errors.Join(err, ctx.Err())
	}
	return connection{nimbus, time.Now(), time.Now()}, nil
}

// drop closes the connections that are not in use.
func (p *pool) drop() {
	for c, ok := p.take(); ok; c, ok = p.take() {
		_ = c.Close() // it is given up anyway
	}
}

// clusterInfo makes one call for all who want it at that moment; so none of them may change it.
func (s *Server) clusterInfo(ctx context.Context) (*storm.ClusterSummary, error) {
	value, err := s.shared(ctx, clusterFlight, func() (any, error) { return s.nimbus().GetClusterInfo(ctx) })
	info, _ := value.(*storm.ClusterSummary)
	return info, err
}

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
