// SPDX-License-Identifier: Apache-2.0

// This file is peers that send anything but what they should.

package faults

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// memoryBound is what the whole gust dev may take, in bytes, whatever peers do.
// Each of its listeners holds at most 64 MiB of frames that have not come to their
// end, and ten thousand connections that idle cost about 80 MiB; 207 MiB were
// seen.
const memoryBound = 256 << 20

// idlers is how many connections idle at once on a listener.
const idlers = 10_000

// target is a listener, with what it answers to.
type target struct {
	port           int
	hello, request []byte
	answer         string // a part of what comes back
	greets         bool   // it speaks first, and takes no request without the site's key
	// patience, if not 0, is after how long it sends away a peer that has said nothing.
	patience time.Duration
}

func (r *rig) targets() []target {
	return []target{
		{port: r.NimbusPort, request: thriftCall("getNimbusConf"), answer: "nimbus.seeds"},
		// The answer repeats the id, and so fills the connection soon. Above 4 KiB it would wait for the memory that half frames hold.
		{port: r.SupervisorPort(gustcluster.Dev), request: thriftCall("getLocalAssignmentForStorm", strings.Repeat("x", 3<<10)), answer: "No local assignment"},
		{port: r.ZooKeeperPort, hello: stateHello(), request: stateRequest(), answer: "storm", patience: 10 * time.Second},
		// A slow reader who has the key is TestAPeerThatDoesNotRead in stateapi/peer.
		{port: r.PeersPort(gustcluster.Dev), answer: "GUSTPEER", greets: true},
	}
}

// hostilePeers attacks each listener while a topology runs and clients ask.
func (r *rig) hostilePeers(t *testing.T) {
	raiseFiles(t)
	r.untouched(t, func() {
		watch := r.watch(t)
		for _, each := range r.targets() {
			peers := &peers{t: t, target: each}
			peers.randomBytes(200)
			peers.beginnings(200, length(1000), make([]byte, 10))       // half a frame
			peers.beginnings(200, length(1<<31-1), make([]byte, 4<<10)) // 2 GiB
			peers.beginnings(200, length(1<<20-1), make([]byte, 1<<19)) // half of the largest
			peers.slowReaders(20)
			testbed.Must(t, r.steady.Flow(t.Context(), 20, jvmLimit)) // with all of them open
			peers.close()
			outstayed := peers.idle(idlers)
			await(t, jvmLimit, "all idle peers to be let in", func(context.Context) (bool, error) {
				if each.greets { // it keeps only the newest strangers, and lets them in by their order
					peers.hear(peers.conns[idlers-1])
					return true, nil
				}
				gone := int(outstayed.Load()) // first, so that none counts twice
				fds, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", r.Daemon(gustcluster.Dev).PID()))
				return len(fds)+gone > idlers, err
			})
			testbed.Must(t, r.steady.Flow(t.Context(), 50, jvmLimit))
			peers.close()
		}
		watch(t)
	})
	testbed.Must(t, r.Daemon(gustcluster.Dev).Ended())
	contains(t, "the log", r.Daemon(gustcluster.Dev).Output(), "127.0.0.1:") // who sent what could not be read
}

// length is the begin of a frame of n bytes.
func length(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }

// raiseFiles allows this process ten thousand connections and more.
func raiseFiles(t *testing.T) {
	t.Helper()
	limit := syscall.Rlimit{Cur: 20_000, Max: 20_000}
	var now syscall.Rlimit
	testbed.Must(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &now))
	if now.Cur >= limit.Cur {
		return
	}
	limit.Max = max(limit.Max, now.Max)
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatalf("raise the limit of open files from %d to %d: %v", now.Cur, limit.Cur, err)
	}
}

// watch asks and measures until the function that it gives is called, which fails
// the test if a question was not answered or memory went over its bound.
func (r *rig) watch(t *testing.T) func(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	var faults []error
	var slowest time.Duration
	var most int64
	asked := 0
	all.Go(func() {
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for {
			began := time.Now()
			if _, err := r.Info(ctx); err != nil && ctx.Err() == nil {
				faults = append(faults, err)
			}
			slowest = max(slowest, time.Since(began))
			asked++
			pss, err := r.Daemon(gustcluster.Dev).PSS()
			if err != nil {
				faults = append(faults, err)
			}
			most = max(most, pss)
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
	})
	return func(t *testing.T) {
		t.Helper()
		cancel()
		all.Wait()
		if err := errors.Join(faults...); err != nil {
			t.Errorf("%d of %d questions were not answered: %v", len(faults), asked, err)
		}
		t.Logf("%d questions answered, the slowest after %v; at most %d MiB of memory", asked, slowest.Round(time.Millisecond), most>>20)
		if most > memoryBound {
			t.Errorf("gust took %d MiB, more than %d", most>>20, memoryBound>>20)
		}
	}
}

// peers are connections to one listener.
type peers struct {
	t *testing.T
	target
	conns []net.Conn
}

func (p *peers) dial() net.Conn {
	p.t.Helper()
	conn, err := net.DialTimeout("tcp", fmt.Sprintf("127.0.0.1:%d", p.port), 30*time.Second)
	testbed.Must(p.t, err)
	p.conns = append(p.conns, conn)
	return conn
}

func (p *peers) close() {
	for _, conn := range p.conns {
		_ = conn.Close() // the other side may have done so already
	}
	p.conns = nil
}

// write sends what the other side takes; it may end the connection at any time.
func write(conn net.Conn, pieces ...[]byte) {
	_ = conn.SetWriteDeadline(time.Now().Add(time.Second))
	for _, piece := range pieces {
		if _, err := conn.Write(piece); err != nil {
			return
		}
	}
}

func (p *peers) randomBytes(n int) {
	random := rand.New(rand.NewPCG(1, uint64(p.port)))
	for range n {
		noise := make([]byte, 1+random.IntN(8<<10))
		for i := range noise {
			noise[i] = byte(random.Uint32())
		}
		write(p.dial(), noise)
	}
}

// beginnings send the begin of a frame and then nothing.
func (p *peers) beginnings(n int, pieces ...[]byte) {
	for range n {
		write(p.dial(), pieces...)
	}
}

// hear reads until the listener's answer has come.
func (p *peers) hear(conn net.Conn) {
	p.t.Helper()
	testbed.Must(p.t, conn.SetReadDeadline(time.Now().Add(jvmLimit)))
	var heard []byte
	for piece := make([]byte, 4<<10); !bytes.Contains(heard, []byte(p.answer)); {
		n, err := conn.Read(piece)
		if err != nil {
			p.t.Fatalf("port %d said %.200q, not %q: %v", p.port, heard, p.answer, err)
		}
		heard = append(heard, piece[:n]...)
	}
}

// slowReaders see that they are understood; then they ask and ask and read nothing.
func (p *peers) slowReaders(n int) {
	request := bytes.Repeat(p.request, 64)
	for range n {
		conn := p.dial()
		_, err := conn.Write(slices.Concat(p.hello, p.request))
		testbed.Must(p.t, err)
		p.hear(conn)
		for range 64 {
			_ = conn.SetWriteDeadline(time.Now().Add(50 * time.Millisecond))
			if _, err := conn.Write(request); err != nil {
				break // it takes no more
			}
		}
	}
}

// idle connect and say nothing. All must be let in, as far as a client can tell. On a slow machine the listener's patience with the first
// ends before the last has come; outstayed counts those who were kept that long.
func (p *peers) idle(n int) (outstayed *atomic.Int64) {
	outstayed = new(atomic.Int64)
	for range n {
		came, conn := time.Now(), p.dial()
		if p.patience == 0 {
			continue
		}
		go func() { // it ends with the connection
			if _, err := conn.Read(make([]byte, 1)); errors.Is(err, io.EOF) && time.Since(came) >= p.patience {
				outstayed.Add(1)
			}
		}()
	}
	return outstayed
}

// stateHello opens a session, stateRequest asks for the children of "/".
func stateHello() []byte {
	body := make([]byte, 4+8+4+8+4+16+1)
	binary.BigEndian.PutUint32(body[12:], 10_000) // session timeout, ms
	binary.BigEndian.PutUint32(body[24:], 16)     // length of the password
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

func stateRequest() []byte {
	const getChildren = 8
	body := binary.BigEndian.AppendUint32(nil, 1)
	body = binary.BigEndian.AppendUint32(body, getChildren)
	body = binary.BigEndian.AppendUint32(body, 1)
	body = append(body, '/', 0)
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}
