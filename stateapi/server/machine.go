// SPDX-License-Identifier: Apache-2.0

// This file assembles the keyed state of one machine: its directories, its store, its replication and its
// server.

package server

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/disk/dirlock"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/stateapi/table"
)

const (
	// SocketName is the socket's file name.
	SocketName = "state.sock"
	// SocketVariable is the environment variable that gives workers and their child processes the socket's
	// path.
	SocketVariable = "GUST_STATE_SOCKET"

	// ownerFile, in a memory directory, holds the path of the disk directory that it belongs to.
	ownerFile = "owner"
)

// MachineConfig configures a Machine.
type MachineConfig struct {
	Dir       string        // disk directory for the journal and the snapshots
	Memory    string        // tmpfs directory for the arena; "" means MemoryDir(Dir)
	Socket    string        // "" means SocketName in Memory
	MemoryMax uint64        // bytes that all states together may use in Memory; 0 means no limit
	Retain    time.Duration // a state that is unused for this long is removed; 0 means never
	Table     table.Options // applies to every state
	NewArena  bool          // do not adopt the arena of an earlier process
	Shared    bool          // other users of the machine may connect and open their own states
	// FreeOnStop releases the shared memory when Run ends, so the next Run loads the states from disk.
	// Otherwise the next Run finds the tables in place.
	FreeOnStop bool
	Files      *fdlimit.Share
	Opened     func(d stateapi.Definition, o shard.Opened) // as in Config
}

// SocketPath returns the path at which the socket will be created.
func (c MachineConfig) SocketPath() string {
	if c.Socket != "" {
		return c.Socket
	}
	return filepath.Join(cmp.Or(c.Memory, MemoryDir(c.Dir)), SocketName)
}

// Replicator replicates a machine's changes to other machines. Run works until its context
// ends.
type Replicator interface {
	shard.Replicator
	Run(ctx context.Context) error
}

// Machine is the keyed state of one machine.
type Machine struct {
	cfg        MachineConfig
	log        *zap.Logger
	store      *shard.Store
	replicator Replicator // nil without replication
	server     *Server
	ready      chan struct{}
}

// NewMachine makes a Machine; it opens nothing.
func NewMachine(cfg MachineConfig, log *zap.Logger) (*Machine, error) {
	for _, path := range []*string{&cfg.Dir, &cfg.Memory, &cfg.Socket} {
		if *path == "" {
			continue
		}
		absolute, err := filepath.Abs(*path)
		if err != nil {
			return nil, fmt.Errorf("directory of keyed state: %w", err)
		}
		*path = absolute
	}
	cfg.Socket = cfg.SocketPath()
	cfg.Memory = cmp.Or(cfg.Memory, MemoryDir(cfg.Dir))
	if cfg.Dir == "" {
		return nil, errors.New("no directory is configured for keyed state")
	}
	m := &Machine{cfg: cfg, log: log, ready: make(chan struct{})}
	m.store = shard.New(shard.Config{
		Dir: cfg.Dir, ArenaDir: cfg.Memory, NewArena: cfg.NewArena,
		Retain: cfg.Retain, MemoryMax: cfg.MemoryMax, Table: cfg.Table,
		Connected: func() map[uint64]struct{} { return m.server.connected() },
	}, log)
	m.server = New(Config{Socket: cfg.Socket, Shared: cfg.Shared, Files: cfg.Files, Opened: cfg.Opened}, m.store, log)
	return m, nil
}

// MemoryDir returns the default tmpfs directory for the states whose disk directory is dir.
func MemoryDir(dir string) string {
	sum := sha256.Sum256([]byte(dir))
	return filepath.Join(platform.SharedMemory(), memoryPrefix()+hex.EncodeToString(sum[:8]))
}

func memoryPrefix() string { return "gust-" + strconv.Itoa(os.Geteuid()) + "-" }

// Socket is the socket's path.
func (m *Machine) Socket() string { return m.cfg.Socket }

// Memory returns the tmpfs directory.
func (m *Machine) Memory() string { return m.cfg.Memory }

// Store returns the store, on which replication is built.
func (m *Machine) Store() *shard.Store { return m.store }

// SetReplicator turns replication on, and makes Run run c. It must be called before Run.
func (m *Machine) SetReplicator(c Replicator) {
	m.replicator = c
	m.store.SetReplicator(c)
}

// Ready is closed when states can be opened.
func (m *Machine) Ready() <-chan struct{} { return m.ready }

// Run serves keyed state until ctx ends or the disk fails. It stops the server first, then replication, and
// then the store, which both of them use.
//
// A new supervisor process takes over from an old one, after an upgrade or a crash, without restarting the
// workers. The invariant is that one process at a time writes the journal and the arena. The steps are:
//
//  1. The old process stops accepting connections, gives running requests a moment to finish, syncs its journal
//     and unmaps the arena, but leaves the file unless FreeOnStop is set. Clients keep reading their mapped
//     tables, and retry their other requests.
//  2. The old process releases the lock on the disk directory last. The new one waits for that lock before it
//     touches any of the store's files, the arena or the socket.
//  3. The new process replaces the socket, and answers ErrNotReady until its store has adopted the arena and
//     replayed the journal.
//  4. Each client reconnects, resumes its session, which is in the journal, and repeats its unanswered request.
//
// The processes exchange no messages, so a crash of either at any step is handled in the same way: the kernel
// releases the lock, and the next process continues with step 3. If the arena is gone too, as after a reboot,
// the store loads the tables from disk.
func (m *Machine) Run(ctx context.Context) (err error) {
	held, err := dirlock.Take(ctx, m.cfg.Dir, func(busy *dirlock.BusyError) {
		m.log.Warn("another process is serving the keyed state in this directory; waiting for it to exit",
			zap.String("dir", busy.Dir), zap.Int("pid", busy.PID))
	})
	if err != nil {
		return fmt.Errorf("keep state: %w", err)
	}
	defer func() { err = errors.Join(err, held.Release()) }()
	if err := m.prepareMemoryDir(); err != nil {
		return fmt.Errorf("keep state: %w", err)
	}
	if m.cfg.FreeOnStop {
		defer func() { err = errors.Join(err, m.free()) }()
	}
	replicationCtx, stopReplication := context.WithCancel(context.WithoutCancel(ctx))
	defer stopReplication()
	storeCtx, stopStore := context.WithCancelCause(context.WithoutCancel(ctx))
	defer stopStore(nil)
	group, serverCtx := errgroup.WithContext(ctx)
	served := make(chan struct{})
	group.Go(func() error {
		if err := m.store.Run(storeCtx); err != nil && storeCtx.Err() == nil {
			return fmt.Errorf("state in %s: %w", m.cfg.Dir, err)
		}
		return nil
	})
	group.Go(func() error {
		defer close(served)
		defer stopReplication()
		return m.server.Run(serverCtx)
	})
	group.Go(func() error {
		err := m.runReplication(replicationCtx)
		group.Go(func() error { // if replication fails, the server must still stop before the store
			<-served
			if ctx.Err() == nil {
				stopStore(context.Cause(serverCtx)) // after a fault the store saves its states if their directory is gone
			}
			stopStore(nil)
			return nil
		})
		return err
	})
	group.Go(func() error {
		select {
		case <-m.store.Ready():
		case <-serverCtx.Done():
			return nil
		}
		select {
		case <-m.server.Ready():
			close(m.ready)
		case <-serverCtx.Done():
			return nil
		}
		return m.watchFiles(serverCtx)
	})
	return group.Wait()
}

func (m *Machine) runReplication(ctx context.Context) error {
	if m.replicator == nil {
		<-ctx.Done()
		return nil
	}
	if err := m.replicator.Run(ctx); err != nil && ctx.Err() == nil {
		return fmt.Errorf("replication of keyed state: %w", err)
	}
	return nil
}

// prepareMemoryDir creates the tmpfs directory, or checks that an existing one belongs to this process's user.
// Only that user has access, except that with Shared others may traverse it to reach the socket. They read through
// that socket, because one arena holds the states of all users. To map it, each user would need an arena of their own.
func (m *Machine) prepareMemoryDir() error {
	mode := os.FileMode(0o700)
	if m.cfg.Shared {
		mode = 0o711
	}
	if err := os.MkdirAll(filepath.Dir(m.cfg.Memory), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(m.cfg.Memory, mode); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	info, err := os.Lstat(m.cfg.Memory)
	if err != nil {
		return err
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	switch {
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", m.cfg.Memory)
	case !ok || int(owner.Uid) != os.Geteuid():
		return fmt.Errorf("%s belongs to another user", m.cfg.Memory)
	}
	if err := os.Chmod(m.cfg.Memory, mode); err != nil {
		return err
	}
	if platform.AvoidableDisk(m.cfg.Memory) {
		m.log.Info("the tables of keyed state are on a disk, so they may exceed memory, but are slower than on a tmpfs",
			zap.String("dir", m.cfg.Memory))
	}
	m.freeDefaultDir()
	m.warnIfTmpfsSmall()
	if filepath.Dir(m.cfg.Memory) == platform.SharedMemory() {
		m.sweep()
		err := os.WriteFile(filepath.Join(m.cfg.Memory, ownerFile), []byte(m.cfg.Dir), 0o600)
		if !platform.DiskFull(err) { // Only sweep needs the file, and the states must be served also when memory is full.
			return err
		}
	}
	return nil
}

// freeDefaultDir removes the tables that an earlier process has left in the default directory, if they now lie elsewhere. The disk has all
// that they hold, and this process has its lock.
func (m *Machine) freeDefaultDir() {
	dir := MemoryDir(m.cfg.Dir)
	var s unix.Stat_t
	if unix.Lstat(dir, &s) != nil || int(s.Uid) != os.Geteuid() {
		return
	}
	used, err := filepath.EvalSymlinks(m.cfg.Memory)
	realDir, dirErr := filepath.EvalSymlinks(dir)
	if err != nil || dirErr != nil || strings.HasPrefix(used+"/", realDir+"/") {
		return
	}
	if os.RemoveAll(dir) == nil {
		m.log.Info("freed the shared memory of states whose tables are now in another directory", zap.String("dir", dir))
	}
}

// free releases the shared memory by removing the arena, the socket and, if nothing else is in it, their
// directory.
func (m *Machine) free() error {
	for _, pattern := range []string{"arena-*", SocketName, ownerFile} {
		all, err := filepath.Glob(filepath.Join(m.cfg.Memory, pattern))
		if err != nil {
			return err
		}
		for _, path := range all {
			if err := os.Remove(path); err != nil {
				return fmt.Errorf("free the memory of states: %w", err)
			}
		}
	}
	_ = os.Remove(m.cfg.Memory) // fails if the directory is not empty
	return nil
}

// sweep removes this user's memory directories whose disk directory has been deleted. They would otherwise
// occupy memory until the next reboot.
func (m *Machine) sweep() {
	all, err := filepath.Glob(filepath.Join(platform.SharedMemory(), memoryPrefix()+"*"))
	if err != nil {
		return
	}
	for _, dir := range all {
		var s unix.Stat_t
		if unix.Lstat(dir, &s) != nil || int(s.Uid) != os.Geteuid() {
			continue // any user can create a directory of this name, and put a blocking FIFO in it
		}
		of, err := os.ReadFile(filepath.Join(dir, ownerFile))
		if err != nil || !filepath.IsAbs(string(of)) || strings.ContainsRune(string(of), 0) {
			continue
		}
		if _, err := os.Lstat(string(of)); !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := os.RemoveAll(dir); err == nil {
			m.log.Info("freed the shared memory of states whose directory was deleted",
				zap.String("dir", dir), zap.String("of", string(of)))
		}
	}
}
