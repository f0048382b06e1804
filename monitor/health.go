// SPDX-License-Identifier: Apache-2.0

// This file answers /health/live and /health/ready.

package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/disk/diskprobe"
	"github.com/gust-stream/gust/internal/sys/platform"
)

const (
	// leastRoom is the room below which a disk counts as full, in bytes. The last blocks stay free when a large write fails.
	leastRoom = 16 << 20
	// checksKept is how long checks are not made again: anybody may ask, and the UI's check calls Nimbus.
	checksKept = time.Second
	checkTime  = 2 * time.Second
	// stateMemory is the label of the directory with the tables of keyed state.
	stateMemory = "state_memory"
)

// check is one condition of being ready. Anybody may read it, so a Reason is a constant text: no names, paths or errors of others.
type check struct {
	Daemon string `json:"daemon"`
	Name   string `json:"check"`
	OK     bool   `json:"ok"`
	Reason string `json:"reason,omitempty"`
	// Optional is true if the daemon is ready even if the check fails.
	Optional bool `json:"optional,omitempty"`
}

func holds(name string, ok bool, otherwise string) check {
	if ok {
		return check{Name: name, OK: true}
	}
	return check{Name: name, Reason: otherwise}
}

func connected(state *cluster.State) check {
	return holds("cluster_state", state.Connected(), "no cluster state: no server of storm.zookeeper.servers answers")
}

// health keeps the last checks.
type health struct {
	mu   sync.Mutex
	last []check   // guarded by mu; never changed in place
	at   time.Time // guarded by mu

	probes map[string]*diskprobe.Probe // by directory; guarded by mu
}

func (s *Server) checks(ctx context.Context) []check {
	daemons, started := s.all()
	if !started {
		return []check{{Daemon: "process", Name: "started", Reason: "the daemon is starting, or waits for the cluster state (storm.zookeeper.servers)"}}
	}
	h := &s.health
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(h.at) < checksKept {
		return h.last
	}
	ctx = context.WithoutCancel(ctx) // others get this result too
	h.last = []check{}
	for _, d := range daemons {
		for _, c := range h.checksOf(ctx, d) {
			c.Daemon = d.name
			h.last = append(h.last, c)
		}
	}
	h.at = time.Now()
	return h.last
}

// checksOf makes the checks of one daemon. It begins with the disks, because the other checks may block while one hangs. The caller holds mu.
func (h *health) checksOf(ctx context.Context, d daemon) (own []check) {
	writes := len(d.directories) > 0 && !d.readsOnly
	if writes {
		if c := h.probeDisks(ctx, d.directories); !c.OK {
			return []check{c}
		}
	}
	if d.checks != nil {
		ctx, cancel := context.WithTimeout(ctx, checkTime)
		defer cancel()
		own = d.checks(ctx)
	}
	if writes {
		own = append(own, checkDisks(d.directories))
	}
	return own
}

// probeDisks writes to each directory. The caller holds mu.
func (h *health) probeDisks(ctx context.Context, directories map[string]string) check {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	if h.probes == nil {
		h.probes = map[string]*diskprobe.Probe{}
	}
	for _, label := range slices.Sorted(maps.Keys(directories)) {
		if label == stateMemory { // It is no disk.
			continue
		}
		dir := directories[label]
		if h.probes[dir] == nil {
			h.probes[dir] = diskprobe.New(dir)
		}
		switch status := h.probes[dir].Check(ctx); {
		case errors.Is(status.Err, unix.EROFS): // checkDisks names it.
		case status.Err != nil:
			return holds("disk", false, "the disk of the directory "+label+" cannot be written")
		case status.Stalled > 0:
			return holds("disk", false, "the disk of the directory "+label+" does not answer")
		}
	}
	return holds("disk", true, "")
}

// reportHealth answers either route. Being live depends on nothing else: a restart brings back no cluster state and makes no room, and a daemon that
// cannot go on ends by itself.
func (s *Server) reportHealth(w http.ResponseWriter, r *http.Request, ready bool) {
	answer := struct {
		Status string  `json:"status"`
		Checks []check `json:"checks,omitempty"`
	}{Status: "live"}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	if ready {
		answer.Status, answer.Checks = "ready", s.checks(r.Context())
		if slices.ContainsFunc(answer.Checks, func(c check) bool { return !c.OK && !c.Optional }) {
			answer.Status = "not ready"
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}
	_ = json.NewEncoder(w).Encode(answer) // a peer that is gone needs no answer
}

func checkDisks(directories map[string]string) check {
	for _, label := range slices.Sorted(maps.Keys(directories)) {
		switch room, err := roomIn(directories[label]); {
		case err != nil:
			return holds("disk", false, "the directory "+label+" cannot be checked for free space")
		case room.readOnly:
			return holds("disk", false, "the disk of the directory "+label+" is read-only")
		case room.available < leastRoom || room.noInodes:
			return holds("disk", false, "disk full: the directory "+label+" has less than 16 MiB free, or no free inodes")
		}
	}
	return holds("disk", true, "")
}

// room is of a file system, in bytes.
type room struct {
	available, size    float64
	noInodes, readOnly bool
}

// roomIn looks at the file system that a directory is on, or will be on once it is made.
func roomIn(dir string) (room, error) {
	var stat unix.Statfs_t
	err := unix.Statfs(dir, &stat)
	if parent := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && parent != dir {
		return roomIn(parent)
	}
	return room{
		available: float64(stat.Bavail) * float64(stat.Bsize), size: float64(stat.Blocks) * float64(stat.Bsize),
		noInodes: stat.Files > 0 && stat.Ffree == 0, readOnly: platform.ReadOnly(&stat),
	}, err
}
