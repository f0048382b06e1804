// SPDX-License-Identifier: Apache-2.0

// This file is a replica host's server. It accepts connections from other supervisors, and dispatches their requests.

package peer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
)

const (
	greetTimeout = 10 * time.Second
	writeTimeout = time.Minute
	// maxConns bounds the authenticated connections and, separately, the unauthenticated connections.
	maxConns = 1024
	// maxRequests bounds the requests in progress on one connection.
	maxRequests = 64
)

// Serve answers the peers that connect to l and know key, until ctx ends. It closes l.
func (k *ReplicaHost) Serve(ctx context.Context, l net.Listener, key []byte) error {
	slots := make(chan struct{}, maxConns)
	mismatches := rate.Sometimes{Interval: time.Minute}
	accept.Serve(ctx, l, maxConns, func(raw net.Conn, known func()) {
		// Setting the deadline fails only on a closed connection, which the handshake (Greet) then reports.
		_ = raw.SetDeadline(time.Now().Add(greetTimeout))
		c, err := k.TLS.Greet(raw, key, false)
		if errors.Is(err, ErrTLSMismatch) {
			mismatches.Do(func() {
				k.log.Error("refused a peer, whose commits and recoveries wait until the settings agree", zap.Stringer("from", raw.RemoteAddr()), zap.Error(err))
			})
			return
		}
		if err == nil {
			known()
			select {
			case slots <- struct{}{}:
				err = k.serveConn(ctx, c)
				<-slots
			default:
				err = errors.New("too many peers")
			}
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
			k.log.Info("connection of a peer ended", zap.Stringer("from", raw.RemoteAddr()), zap.Error(err))
		}
	})
	if ctx.Err() == nil {
		return fmt.Errorf("accept peers: %w", net.ErrClosed)
	}
	return nil
}

// serverConn is one incoming connection.
type serverConn struct {
	host     *ReplicaHost
	writing  sync.Mutex
	conn     net.Conn
	out      *bufio.Writer
	incoming map[uint64]*incoming // the snapshots and pieces being received, by request ID; only the reading goroutine uses it
	source   migrationSource
	pacer    pacer
}

// incoming is a snapshot or piece that is being received into a file.
type incoming struct {
	file  *os.File
	bytes int64
	fault error // why the snapshot or piece cannot be stored; its remaining chunks are then dropped
}

// serveConn serves an authenticated peer. The handshake's deadline applies until the peer's hello has arrived.
func (k *ReplicaHost) serveConn(ctx context.Context, c net.Conn) error {
	in := bufio.NewReaderSize(c, 64<<10)
	hello, _, err := ReadFrame[head](in, nil)
	if err == nil {
		err = k.checkHello(hello)
	}
	if err := errors.Join(err, c.SetDeadline(time.Time{})); err != nil {
		return err
	}
	leave, err := k.enter(ctx, hello, c)
	if err != nil {
		return err
	}
	defer leave()
	v := &serverConn{host: k, conn: c, out: bufio.NewWriterSize(c, 64<<10), incoming: map[uint64]*incoming{}}
	defer v.discard()
	defer v.source.close()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxRequests)
	defer func() { _ = group.Wait() }()
	for ctx.Err() == nil {
		h, body, err := ReadFrame[head](in, nil)
		if err != nil {
			return err
		}
		if h.hasFile() && !h.Last { // The reading goroutine writes a file's chunks itself, so that they stay in order.
			if err := v.receiveChunk(h.ID, body); err != nil {
				return err
			}
			continue
		}
		var taken *incoming
		if h.hasFile() {
			taken = v.incoming[h.ID]
			delete(v.incoming, h.ID)
		}
		group.Go(func() error {
			if err := v.answer(ctx, h, body, taken); err != nil {
				_ = c.Close()
				return err
			}
			return nil
		})
	}
	return ctx.Err()
}

// checkHello refuses a connection that is meant for another supervisor. A wiped machine returns with a new id, while its former id is still
// registered at the same address. Replicas that it accepted under that id would count in their records, but no recovery would find them.
func (k *ReplicaHost) checkHello(hello head) error {
	if hello.Kind != kindHello {
		return fmt.Errorf("a peer begins with %q", hello.Kind)
	}
	if hello.To == "" || k.local == nil {
		return nil
	}
	if hello.To != k.local.Self {
		return fmt.Errorf("the peer expects supervisor %.100q, which no longer has this address", hello.To)
	}
	return nil
}

// session is an open connection of a peer. The host tracks it, so that it can end the connection's requests before it serves a newer
// generation of that peer's connections.
type session struct {
	generation int64
	conn       net.Conn
	done       chan struct{} // closed when none of the connection's requests is in progress any more
}

// enter registers a peer's connection, and returns the function that unregisters it. It closes the peer's connections of older generations
// and waits for their requests to end, so that no abandoned request takes effect after a later request.
func (k *ReplicaHost) enter(ctx context.Context, hello head, c net.Conn) (leave func(), err error) {
	s := &session{generation: hello.Generation, conn: c, done: make(chan struct{})}
	leave = func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		k.sessions[hello.From] = slices.DeleteFunc(k.sessions[hello.From], func(o *session) bool { return o == s })
		if len(k.sessions[hello.From]) == 0 {
			delete(k.sessions, hello.From)
		}
		close(s.done)
	}
	var older []*session
	k.mu.Lock()
	for _, o := range k.sessions[hello.From] {
		if o.generation > s.generation {
			err = errors.New("a newer connection of the same peer is open")
		}
		if o.generation < s.generation {
			older = append(older, o)
		}
	}
	k.sessions[hello.From] = append(k.sessions[hello.From], s)
	k.mu.Unlock()
	for _, o := range older {
		if err != nil {
			break
		}
		_ = o.conn.Close()
		select {
		case <-o.done:
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	if err != nil {
		leave()
	}
	return leave, err
}

// answer serves one request. It returns an error only if the connection has failed.
func (v *serverConn) answer(ctx context.Context, h head, body []byte, taken *incoming) error {
	var items []item
	var block []byte
	var err error
	h.Base = "" // The file name in the request is cleared, because a peer must not choose which file the host uses.
	h.Load = ""
	if local := v.host.local; local != nil {
		local.activity.Add(1)
	}
	if err := v.host.admitRequest(ctx, &h); err != nil {
		return v.write(head{ID: h.ID, Error: err.Error(), Last: true}, nil)
	}
	switch h.Kind {
	case kindFollow, kindTail:
		return v.serveMigration(ctx, h)
	case kindConfirm:
		return v.write(head{ID: h.ID, Age: v.host.confirm(ctx, h), Last: true}, nil)
	case kindSync:
		items, err = v.host.sync(ctx, h, body)
	case kindAppend, kindAnchor, kindReplace:
		items, err = v.host.applyDurably(ctx, h, body, nil)
	case kindBacklog:
		items, err = v.host.applyBacklog(ctx, h, body)
	case kindSurvey:
		items, err = v.host.survey(ctx, h)
	case kindCheck:
		items, err = v.host.check(ctx, h)
	case kindBlock:
		block, err = v.host.block(h)
	case kindInstall, kindStage:
		items, err = v.host.install(ctx, h, body, taken)
	case kindLookUp:
		items, block, err = v.lookUp(h, body)
	case kindUndecided:
		return v.sendUndecided(h)
	case kindLoad:
		return v.sendShard(ctx, h)
	case kindFetch:
		return v.fetch(ctx, h)
	default:
		err = fmt.Errorf("request %q is not known", h.Kind)
	}
	answer := head{ID: h.ID, Items: items, Last: true, Loads: h.Kind == kindSurvey}
	if err != nil {
		answer.Error = err.Error()
	}
	return v.write(answer, block)
}

func (v *serverConn) write(h head, body []byte) error {
	v.writing.Lock()
	defer v.writing.Unlock()
	if err := v.conn.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	if err := WriteFrame(v.out, h, body); err != nil {
		return err
	}
	return v.out.Flush()
}

// receiveChunk appends a chunk to the file of an incoming snapshot or piece.
func (v *serverConn) receiveChunk(id uint64, piece []byte) error {
	in := v.incoming[id]
	if in == nil {
		if len(v.incoming) >= maxRequests {
			return errors.New("the peer is sending too many snapshots at once")
		}
		f, err := v.host.newBase()
		if err != nil {
			return fmt.Errorf("receive a replica: %w", err)
		}
		in = &incoming{file: f}
		v.incoming[id] = in
	}
	if in.fault == nil {
		n, err := in.file.Write(piece)
		// Syncing a large snapshot only at its end would exceed chunkTimeout, and delay the syncs of commits.
		if err == nil && (in.bytes+int64(n))/syncBytes > in.bytes/syncBytes {
			err = platform.SyncData(in.file)
		}
		in.bytes += int64(n)
		in.fault = v.host.signalIfFull(err)
	}
	return nil
}

// discard removes the files of unfinished transfers.
func (v *serverConn) discard() {
	for _, in := range v.incoming {
		_ = in.file.Close()
		v.host.scheduleRemoval(filepath.Base(in.file.Name()))
	}
}

// install makes a fully received snapshot the replica's base, or stages a piece. The file is synced before the journal entry that names it,
// so a crash leaves either the old replica or the new replica.
func (k *ReplicaHost) install(ctx context.Context, h head, body []byte, in *incoming) ([]item, error) {
	if in != nil {
		h.Base = filepath.Base(in.file.Name())
		defer func() { k.removeIfUnused(h) }()
		err := in.fault
		if err == nil {
			err = k.signalIfFull(errors.Join(in.file.Sync(), regularfile.SyncDir(k.dir)))
		}
		if err = errors.Join(err, in.file.Close()); err != nil {
			return nil, fmt.Errorf("receive a replica: %w", err)
		}
	}
	if len(h.Items) != 1 {
		return nil, fmt.Errorf("install %d shards: %w", len(h.Items), stateapi.ErrCorrupt)
	}
	h.Items[0].Bytes = 0
	if in != nil {
		h.Items[0].Bytes = in.bytes
	}
	return k.applyDurably(ctx, h, body, nil)
}
