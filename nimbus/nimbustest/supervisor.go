// SPDX-License-Identifier: Apache-2.0

// This file implements a mock supervisor that accepts assignments and sends heartbeats, but runs no workers.

package nimbustest

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/thrift/witness"
)

// Supervisor is a supervisor without workers.
type Supervisor struct {
	ID    string
	Ports []int64
	// MaxFrame is the frame size limit that it advertises, as gust's supervisor does. With 0 it advertises none, like Storm's.
	MaxFrame int

	// host is its loopback address, and meta is its supervisor.scheduler.meta.
	host string
	meta map[string]string
	site *Site
	stop func()

	mu sync.Mutex
	// pushed is the newest set that Nimbus sent; guarded by mu.
	pushed map[string]*storm.Assignment
	// mute suppresses its workers' heartbeats; guarded by mu.
	mute bool
	// cut suppresses its own heartbeats; guarded by mu.
	cut bool
	// readiness is its answer to the preparation of an update, and prepared is the latest request; guarded by mu.
	readiness update.Readiness
	prepared  update.Preparation
}

// Supervisor registers a supervisor that sends a heartbeat every 100 ms, for itself and for all executors assigned to it.
func (s *Site) Supervisor(tb testing.TB, id string, ports ...int64) *Supervisor {
	tb.Helper()
	return s.SupervisorOn(tb, id, Host, nil, ports...)
}

// SupervisorOn is like Supervisor for one with a loopback address of its own, and with scheduler metadata.
func (s *Site) SupervisorOn(tb testing.TB, id, host string, meta map[string]string, ports ...int64) *Supervisor {
	tb.Helper()
	v := &Supervisor{ID: id, Ports: ports, site: s, host: host, meta: meta}
	v.start(tb)
	s.awaitKnown(tb, id)
	return v
}

// awaitKnown waits until Nimbus knows a supervisor, so that the next submit finds its slots. It returns at once if Nimbus is down.
func (s *Site) awaitKnown(tb testing.TB, id string) {
	tb.Helper()
	client, err := rpc.Dial(tb.Context(), s.Addr(), rpc.ClientConfig{CallTimeout: Limit})
	if err != nil {
		return
	}
	defer func() { _ = client.Close() }()
	Until(tb, "nimbus knows supervisor "+id, func() bool {
		info, err := storm.NewNimbusClient(client).GetClusterInfo(tb.Context())
		return err != nil || slices.ContainsFunc(info.Supervisors, func(v *storm.SupervisorSummary) bool { return v.SupervisorID == id })
	})
}

func (v *Supervisor) start(tb testing.TB) {
	tb.Helper()
	processor := storm.NewSupervisorProcessor(v)
	witness.Serve(processor, v.reaches)
	update.PrepareCall().Serve(processor, v.prepare)
	server := rpc.New(rpc.Config{Addr: v.host + ":0", MaxRequest: v.MaxFrame}, processor, v.site.Log.Named(v.ID))
	addr, err := server.Listen()
	if err != nil {
		tb.Fatalf("supervisor %s: %v", v.ID, err)
	}
	state, err := cluster.Connect(tb.Context(), cluster.Config{
		Servers: []string{v.site.zookeeper}, Root: v.site.Conf.String(config.StormZookeeperRoot, ""),
	}, v.site.Log)
	if err != nil {
		tb.Fatalf("supervisor %s: %v", v.ID, err)
	}
	port, uptime, version := int32(portOf(tb, addr)), int64(1), v.site.Conf.String(config.SupervisorWorkerDefaultVersion, config.TableVersion)
	info := &storm.SupervisorInfo{
		TimeSecs: time.Now().Unix(), Hostname: v.host, AssignmentID: &v.ID, Meta: v.Ports, UptimeSecs: &uptime, Version: &version,
		ServerPort: &port, SchedulerMeta: v.meta, ResourcesMap: map[string]float64{"memory.mb": 4096, "cpu.pcore.percent": 400},
	}
	if v.MaxFrame > 0 {
		cluster.SetMaxFrame(info, v.MaxFrame)
	}
	if err := state.SetSupervisor(tb.Context(), v.ID, info); err != nil {
		tb.Fatalf("supervisor %s: %v", v.ID, err)
	}
	endServer := Background(tb, "supervisor "+v.ID, server.Run)
	endBeats := Background(tb, "beats of "+v.ID, v.beat)
	var once sync.Once
	v.stop = func() {
		once.Do(func() {
			endBeats()
			endServer()
			state.Close()
		})
	}
	tb.Cleanup(v.stop)
}

// Stop ends the supervisor; its entry in the cluster state vanishes at once.
func (v *Supervisor) Stop() { v.stop() }

// Restart restarts the supervisor with the same id and assignments.
func (v *Supervisor) Restart(tb testing.TB) {
	tb.Helper()
	v.stop()
	v.start(tb)
}

// Mute stops or resumes the heartbeats of its workers. The supervisor's own heartbeats continue.
func (v *Supervisor) Mute(on bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.mute = on
}

// Cut simulates a broken link from the supervisor to Nimbus. Other supervisors can still reach it.
func (v *Supervisor) Cut() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.cut = true
}

// Answer sets what it tells Nimbus about the preparation of an update. Previous makes it keep the workers of the old version.
func (v *Supervisor) Answer(r update.Readiness) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.readiness = r
}

// Prepared returns the latest preparation that Nimbus has asked for.
func (v *Supervisor) Prepared() update.Preparation {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.prepared
}

func (v *Supervisor) prepare(_ context.Context, p update.Preparation) (update.Readiness, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	r := v.readiness
	v.prepared, r.Previous = p, p.Previous != "" && (r.Previous || v.pushed[p.Previous] != nil)
	return r, nil
}

// reaches says whether another supervisor of the site answers this one.
func (v *Supervisor) reaches(ctx context.Context, id string) bool {
	info, err := v.site.State.Supervisor(ctx, id)
	return err == nil && info != nil && witness.Lives(ctx, net.JoinHostPort(info.Hostname, strconv.Itoa(int(info.GetServerPort()))))
}

// Pushed returns the assignments that Nimbus last sent; nil if it sent none yet.
func (v *Supervisor) Pushed() map[string]*storm.Assignment {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.pushed
}

// Executors returns how many executors of a topology are assigned to it.
func (v *Supervisor) Executors(id string) int {
	n := 0
	if a := v.Pushed()[id]; a != nil {
		for _, info := range a.ExecutorNodePort {
			if info.Node == v.ID {
				n++
			}
		}
	}
	return n
}

// SendSupervisorAssignments is the call by which Nimbus sends assignments.
func (v *Supervisor) SendSupervisorAssignments(_ context.Context, set *storm.SupervisorAssignments) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.pushed = set.StormAssignment
	if v.pushed == nil {
		v.pushed = map[string]*storm.Assignment{}
	}
	return nil
}

// GetLocalAssignmentForStorm is a worker's call; there are no workers.
func (v *Supervisor) GetLocalAssignmentForStorm(_ context.Context, id string) (*storm.Assignment, error) {
	return nil, &storm.NotAliveException{Msg: id}
}

// SendSupervisorWorkerHeartbeat is a worker's call; there are no workers.
func (v *Supervisor) SendSupervisorWorkerHeartbeat(context.Context, *storm.SupervisorWorkerHeartbeat) error {
	return errors.New("no worker runs here")
}

// beat sends heartbeats until ctx ends. Each has a higher timestamp than the last, so the timestamps run ahead of the clock.
func (v *Supervisor) beat(ctx context.Context) error {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for stamp := int32(time.Now().Unix()); ; stamp++ {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		v.mu.Lock()
		cut := v.cut
		v.mu.Unlock()
		if cut {
			continue
		}
		// The call timeout is long because an abandoned call keeps running in Nimbus, where large ones would pile up on a busy machine.
		client, err := rpc.Dial(ctx, v.site.Addr(), rpc.ClientConfig{ConnectTimeout: time.Second, CallTimeout: Limit})
		if err != nil {
			continue // Nimbus may be down just now
		}
		_ = storm.NewNimbusClient(client).SendSupervisorWorkerHeartbeats(ctx, v.beats(stamp)) // the next one follows
		_ = client.Close()
	}
}

func (v *Supervisor) beats(stamp int32) *storm.SupervisorWorkerHeartbeats {
	out := &storm.SupervisorWorkerHeartbeats{SupervisorID: v.ID, WorkerHeartbeats: []*storm.SupervisorWorkerHeartbeat{}}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.mute {
		return out
	}
	for id, a := range v.pushed {
		hb := &storm.SupervisorWorkerHeartbeat{StormID: id, TimeSecs: stamp, Executors: []*storm.ExecutorInfo{}}
		for e, info := range a.ExecutorNodePort {
			if strings.HasPrefix(info.Node, v.ID) {
				hb.Executors = append(hb.Executors, &storm.ExecutorInfo{TaskStart: int32(e[0]), TaskEnd: int32(e[1])})
			}
		}
		out.WorkerHeartbeats = append(out.WorkerHeartbeats, hb)
	}
	return out
}
