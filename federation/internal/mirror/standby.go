// SPDX-License-Identifier: Apache-2.0

// This file is a standby's end of its session with the active gateway.

package mirror

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sites/mux"
	"github.com/gust-stream/gust/internal/netio/framing"
)

// maxIdle limits the mirrors that one answer to a ping names.
const maxIdle = 512

// Store holds the mirrors of one kind on a standby. Calls for the same name never overlap.
type Store interface {
	// Receive stores what an item's Source sends, until conn ends. source is the disk of the active gateway.
	Receive(ctx context.Context, source string, ref Ref, conn net.Conn) error
	// List returns the mirrors that came from a disk, and Drop deletes one of them.
	List(source string) []Ref
	Drop(ctx context.Context, ref Ref) error
}

// Standby holds the settings of a standby's sessions.
type Standby struct {
	// Source is the disk of the active gateway. Timeout is how long that may be silent.
	Source  string
	Timeout time.Duration
	// Stores has the Store of each kind.
	Stores map[string]Store
	Log    *zap.Logger
}

// following is the state of one call of Follow.
type following struct {
	Standby
	mu sync.Mutex
	// busy has a channel for each kind and name that is in use, which is closed afterwards. It is guarded by mu.
	busy map[[2]string]chan struct{}
}

// Follow stores what the Set.Serve at the other end of conn sends, until ctx ends or the connection fails. It returns when
// nothing uses the Stores any more.
func (s Standby) Follow(ctx context.Context, conn net.Conn) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	session := mux.New(conn, mux.Config{Caller: true})
	defer context.AfterFunc(ctx, func() { session.Close(context.Cause(ctx)) })()
	silence := time.AfterFunc(s.Timeout+pingInterval, func() { stop(errors.New("the active gateway is silent")) })
	defer silence.Stop()
	f := &following{Standby: s, busy: map[[2]string]chan struct{}{}}
	session.Run(func(stream mux.Stream) {
		if err := f.serve(ctx, stream, silence); err != nil && stream.SetDeadline(time.Now().Add(pingInterval)) == nil {
			_ = framing.Write(stream, header{Error: err.Error()}) // the active gateway reports it
		}
	}, stop)
	return context.Cause(ctx)
}

func (f *following) serve(ctx context.Context, conn net.Conn, silence *time.Timer) error {
	if err := conn.SetReadDeadline(time.Now().Add(frameTimeout)); err != nil {
		return err
	}
	h, _, err := receive(conn)
	if err := errors.Join(err, conn.SetReadDeadline(time.Time{})); err != nil {
		return err
	}
	switch h.Op {
	case opPing:
		return f.answerPings(ctx, conn, silence)
	case opItem:
		return f.receiveItem(ctx, conn, h.Ref)
	}
	return unexpected(h)
}

func (f *following) receiveItem(ctx context.Context, conn net.Conn, ref Ref) error {
	store := f.Stores[ref.Kind]
	if store == nil {
		return fmt.Errorf("the standby cannot store the kind %.40q; upgrade it", ref.Kind)
	}
	for earlier := f.take(ref); earlier != nil; earlier = f.take(ref) {
		select {
		case <-earlier:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	defer f.release(ref)
	if err := framing.Write(conn, header{}); err != nil {
		return err
	}
	return store.Receive(ctx, f.Source, ref, conn)
}

// take marks a name as busy and returns nil, or returns the channel that is closed when the name is free.
func (f *following) take(ref Ref) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := [2]string{ref.Kind, ref.Name}
	if earlier := f.busy[key]; earlier != nil {
		return earlier
	}
	f.busy[key] = make(chan struct{})
	return nil
}

func (f *following) release(ref Ref) {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := [2]string{ref.Kind, ref.Name}
	close(f.busy[key])
	delete(f.busy, key)
}

// answerPings answers the first ping and all further ones.
func (f *following) answerPings(ctx context.Context, conn net.Conn, silence *time.Timer) error {
	for {
		silence.Reset(f.Timeout + pingInterval)
		idle := f.idle()
		if err := framing.Write(conn, header{Refs: idle}); err != nil {
			return err
		}
		h, _, err := receive(conn)
		if err != nil {
			return err
		}
		for _, ref := range h.Refs {
			if slices.Contains(idle, ref) {
				f.drop(ctx, ref)
			}
		}
	}
}

// idle returns the mirrors that have no stream.
func (f *following) idle() []Ref {
	var all []Ref
	for _, store := range f.Stores {
		all = append(all, store.List(f.Source)...)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	all = slices.DeleteFunc(all, func(r Ref) bool { return f.busy[[2]string{r.Kind, r.Name}] != nil })
	return all[:min(len(all), maxIdle)]
}

// drop deletes a mirror, unless its name has come into use again.
func (f *following) drop(ctx context.Context, ref Ref) {
	if earlier := f.take(ref); earlier != nil {
		return
	}
	defer f.release(ref)
	if err := f.Stores[ref.Kind].Drop(ctx, ref); err != nil {
		f.Log.Warn("cannot delete a mirror that is no longer needed; retrying", zap.String("name", ref.Name), zap.Error(err))
	}
}
