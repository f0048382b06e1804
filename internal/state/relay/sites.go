// SPDX-License-Identifier: Apache-2.0

// This file extends the path of a request to the other sites of a dataflow.
//
//  1. The client sends the request, with Site, to the Nimbus of the dataflow's home. That authorizes it as if the states were its own.
//  2. Nimbus sends it through its gateway, which only copies bytes, and over the link to the gateway of that site.
//  3. That gateway knows from the link which site is asking, and passes the request to its own Nimbus with an Origin.
//  4. This Nimbus decides by itself. The home must have the grant run, the operation must be one of CrossesSites, and the scope is always that
//     of the home's own site part. The home therefore gets nothing that a topology of its own could not read.
//
// The calls between the two gateways are the same Thrift calls as those to a Nimbus.

package relay

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/thrift/extension"
)

const (
	// maxStreamFrame limits a message between sites. It exceeds what a Nimbus accepts by default.
	maxStreamFrame = 2 << 20
	// streamTimeout limits the wait for a request together with its transfer, and the transfer of an answer.
	streamTimeout = time.Minute
)

// Origin says for whom a request comes from another site.
type Origin struct {
	// User owns the topology in its home, and is "" if the home does not distinguish users.
	User string `json:"user,omitempty"`
	// Site is the home, and Proof shows that this site's gateway says so. That gateway sets both.
	Site  string `json:"site,omitempty"`
	Proof []byte `json:"proof,omitempty"`
}

// CrossesSites reports whether a home may ask another site for an operation.
func CrossesSites(op string) bool {
	return slices.Contains([]string{
		PrepareCut().Name, HoldCut().Name, ReleaseCut().Name, ReadCut().Name, Keep().Name, End().Name,
		StartLoad().Name, WriteLoad().Name, CommitLoad().Name, AbortLoad().Name, StatusOfLoad().Name,
	}, op)
}

// InSite returns a Caller for the states that a dataflow has in one site. c leads to the home, in which the dataflow has the given scope. That
// replaces the scope of each request, because the other site names another owner in its answers. Errors name the site.
func InSite(c Caller, scope Scope, site string) Caller { return inSite{c, scope, site} }

type inSite struct {
	home  Caller
	scope Scope
	site  string
}

func (s inSite) Call(ctx context.Context, r *Request) (*Answer, error) {
	r.Scope = s.scope
	r.Site = s.site
	answer, err := s.home.Call(ctx, r)
	if err != nil {
		return nil, fmt.Errorf("site %s: %w", s.site, err)
	}
	return answer, nil
}

// refusesSites reports whether an error is that of a Nimbus of gust 0.3.0, which knows neither Request.Site nor Request.From.
func refusesSites(err error) bool {
	if extension.CodeOf(err) != extension.Invalid {
		return false
	}
	return errcode.LacksFieldSite.InError(err) || errcode.LacksFieldFrom.InError(err)
}

func framed(conn net.Conn) thrift.TProtocol {
	limits := &thrift.TConfiguration{MaxFrameSize: maxStreamFrame, MaxMessageSize: maxStreamFrame}
	return thrift.NewTBinaryProtocolConf(thrift.NewTFramedTransportConf(thrift.NewStreamTransportRW(conn), limits), limits)
}

// OverStream returns a Conn for a stream whose other end is ServeStream. A call whose context ends closes the stream.
func OverStream(conn net.Conn) Conn {
	protocol := framed(conn)
	return streamClient{conn, thrift.NewTStandardClient(protocol, protocol)}
}

type streamClient struct {
	net.Conn
	client thrift.TClient
}

func (c streamClient) Call(ctx context.Context, method string, args, result thrift.TStruct) (thrift.ResponseMeta, error) {
	stop := context.AfterFunc(ctx, func() { _ = c.Close() }) // the call reports it
	meta, err := c.client.Call(ctx, method, args, result)
	if closed := !stop(); closed {
		return meta, context.Cause(ctx)
	}
	return meta, err
}

// ServeStream passes the requests of one stream to c, one at a time, until the stream fails or stays idle.
func ServeStream(ctx context.Context, conn net.Conn, c Caller) error {
	protocol := framed(conn)
	handlers := handlerMap{byName: map[string]thrift.TProcessorFunction{}}
	Serve(handlers, renewing{c, conn})
	for {
		if err := conn.SetDeadline(time.Now().Add(streamTimeout)); err != nil {
			return err
		}
		name, kind, seq, err := protocol.ReadMessageBegin(ctx)
		if err != nil {
			return err
		}
		handler := handlers.byName[name]
		if handler == nil || kind != thrift.CALL {
			return fmt.Errorf("%.100q is not a call about keyed state", name)
		}
		if ok, err := handler.Process(ctx, seq, protocol, protocol); !ok {
			return errors.Join(errors.New("the call about keyed state was not answered"), err)
		}
	}
}

// handlerMap is as much of a processor as Serve needs.
type handlerMap struct {
	thrift.TProcessor
	byName map[string]thrift.TProcessorFunction
}

func (m handlerMap) AddToProcessorMap(name string, f thrift.TProcessorFunction) { m.byName[name] = f }

// renewing gives each answer its own time for the transfer, because a call may take long.
type renewing struct {
	Caller
	conn net.Conn
}

func (c renewing) Call(ctx context.Context, r *Request) (*Answer, error) {
	answer, err := c.Caller.Call(ctx, r)
	_ = c.conn.SetDeadline(time.Now().Add(streamTimeout)) // If the stream is closed, the write reports it.
	return answer, err
}
