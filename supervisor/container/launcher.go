// SPDX-License-Identifier: Apache-2.0

package container

// This file starts workers, adopts running ones, and owns the goroutines that watch them.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/supervisor/internal/cgroup"
)

// Config holds a launcher's settings; a zero field means the default named with it.
type Config struct {
	// Layout says where on disk workers live.
	Layout localstate.Layout
	// Environ is the environment that workers inherit, as os.Environ gives it.
	Environ []string
	// Users lists the accounts that workers may run as; each runs as its topology's owner. If it is nil, workers run as
	// this process's user.
	Users osuser.Users
	// OutputBytes is the size at which worker.log.out and worker.log.err are rotated, by default 4 MiB. OutputKeep is the number of compressed
	// older parts that are kept, by default 4. OutputEvery is the polling interval, by default 1 s.
	OutputBytes int64
	OutputKeep  int
	OutputEvery time.Duration
	// ClassData lets the launcher make and use class-data archives.
	ClassData bool
	// CacheDir is this user's cache directory, where all supervisors share the archives; "" keeps them in Layout.
	CacheDir string
	// Groups limits the memory and CPU of workers. If it is nil, they have no limits.
	Groups *cgroup.Manager
}

func (c Config) withDefaults() Config {
	c.OutputBytes = cmp.Or(c.OutputBytes, 4<<20)
	c.OutputKeep = cmp.Or(c.OutputKeep, 4)
	c.OutputEvery = cmp.Or(c.OutputEvery, time.Second)
	return c
}

// Launcher starts and adopts workers. It is safe for use by several goroutines.
type Launcher struct {
	cfg      Config
	log      *zap.Logger
	archives *archives

	mu      sync.Mutex // guards what follows
	workers map[*Worker]bool
	watch   *watch // nil before Run and after it
}

// New returns a launcher. It touches neither disk nor processes.
func New(cfg Config, logger *zap.Logger) *Launcher {
	log := logger.Named("container")
	return &Launcher{cfg: cfg.withDefaults(), log: log, workers: map[*Worker]bool{}, archives: newArchives(cfg, log)}
}

// Run watches the workers, bounds their output and makes class-data archives, until ctx ends. It returns nil then; the
// workers go on running. Worker.Done is only closed while Run runs.
func (l *Launcher) Run(ctx context.Context) error {
	w, err := newWatch()
	if err != nil {
		return fmt.Errorf("watch workers: %w", err)
	}
	l.mu.Lock()
	l.watch = w
	l.mu.Unlock()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return w.run(ctx, l.running) })
	group.Go(func() error { return l.boundOutputs(ctx) })
	if l.cfg.ClassData {
		group.Go(func() error { return l.archives.run(ctx) })
	}
	err = group.Wait()
	l.mu.Lock()
	l.watch = nil
	l.mu.Unlock()
	return errors.Join(err, w.close())
}

// running lists the workers whose processes have not ended.
func (l *Launcher) running() []*Worker {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Keys(l.workers))
}

func (l *Launcher) add(w *Worker) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.workers[w] = true
	if l.watch != nil {
		l.watch.wake()
	}
}

func (l *Launcher) remove(w *Worker) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.workers, w)
}

// Launch creates the worker's directory and starts the worker. The topology's blobs must be on disk. It returns as soon as the process exists,
// so the caller must watch Worker.Done and Worker.Heartbeat to learn whether the worker comes up. The caller must have stored the worker id
// among the approved workers, so that a crash leaves no unknown worker.
func (l *Launcher) Launch(cmd Command) (*Worker, error) {
	w, err := l.launch(cmd)
	if err != nil {
		return nil, fmt.Errorf("launch worker %s: %w", cmd.WorkerID, err)
	}
	l.log.Info("worker started", zap.String("worker_id", w.id), zap.String("topology_id", cmd.Topology.ID),
		zap.Int("port", cmd.Port), zap.Int("pid", w.main.pid))
	return w, nil
}

func (l *Launcher) launch(cmd Command) (*Worker, error) {
	if err := checkNames(cmd); err != nil {
		return nil, err
	}
	cmd = cmd.onOwnRelease()
	if cmd.Program == "" && l.cfg.ClassData && cmd.Archive == nil && !cmd.NoArchive {
		cmd.Archive = l.archives.find(cmd)
	}
	path, invocation, user, err := l.resolve(&cmd)
	if err != nil {
		return nil, err
	}
	if user != nil {
		cmd.Host.Conf = config.ForWorkers(cmd.Host.Conf)
	}
	w := l.newWorker(cmd.WorkerID, user)
	err = w.setUp(cmd)
	if err == nil && cmd.Program != "" {
		err = user.Do(func() error { return cmd.writeGoWorker(l.cfg.Layout) })
	}
	if err == nil {
		w.markLogs(cmd.Program == "")
		w.group = l.cfg.Groups.Create(w.id, cmd.request())
		err = w.start(path, invocation, l.cfg.Environ, filepath.Join(l.cfg.Layout.Worker(w.id), "artifacts"), nil)
	}
	if err != nil {
		w.finish(Exit{})
		return nil, errors.Join(err, w.CleanUp()) // each attempt has a new id, so leftovers would pile up
	}
	l.add(w)
	return w, nil
}

// resolve writes the conf and the JAR that a Java worker needs, and adds them to cmd. It returns the executable, its invocation and
// the account to run it as.
func (l *Launcher) resolve(cmd *Command) (path string, invocation *Invocation, user *osuser.Account, err error) {
	if cmd.Program == "" {
		if err := cmd.checkLogin(); err != nil {
			return "", nil, nil, err
		}
		if err := provideConf(l.cfg.Layout, cmd, l.cfg.Users != nil); err != nil {
			return "", nil, nil, err
		}
		if err := provideMasking(l.cfg.Layout, cmd); err != nil {
			return "", nil, nil, err
		}
		if cmd.StateJar, err = stateJar(l.cfg.Layout); err != nil {
			return "", nil, nil, err
		}
	}
	if invocation, err = cmd.Build(); err != nil {
		return "", nil, nil, err
	}
	if path, err = exec.LookPath(invocation.Path); err != nil {
		return "", nil, nil, err
	}
	user, err = l.userFor(*cmd, path)
	return path, invocation, user, err
}

// PrepareClassData requests the class-data archive for a Storm home and JDK, so that it is ready before the first worker. It does nothing if the
// archive exists or Config.ClassData is not set. It returns at once, and Run does the work.
func (l *Launcher) PrepareClassData(host Host) {
	if l.cfg.ClassData {
		l.archives.find(Command{Host: host, Topology: Topology{Version: host.StormVersion}})
	}
}

// checkNames rejects ids that are unsafe in a path.
func checkNames(cmd Command) error {
	return errors.Join(
		localstate.CheckName("worker id", cmd.WorkerID),
		localstate.CheckName("topology id", cmd.Topology.ID),
	)
}

// Adopt returns the worker of that id as it is now. If its process runs, Done is closed when it exits, as for one that was
// started here; if not, Done is closed already, and Kill and CleanUp remove what is left of it.
func (l *Launcher) Adopt(workerID string) (*Worker, error) {
	if err := localstate.CheckName("worker id", workerID); err != nil {
		return nil, fmt.Errorf("adopt worker: %w", err)
	}
	user, err := l.userOf(workerID)
	if err != nil {
		return nil, fmt.Errorf("adopt worker %s: %w", workerID, err)
	}
	w := l.newWorker(workerID, user)
	main, ok, err := w.findMain()
	if err != nil {
		return nil, fmt.Errorf("adopt worker %s: %w", workerID, err)
	}
	if ok {
		w.main = main
		w.handle, ok = openProcess(main)
	}
	w.group = l.cfg.Groups.Find(workerID, main.pid)
	if !ok {
		w.finish(Exit{})
		return w, nil
	}
	l.log.Info("worker adopted", zap.String("worker_id", workerID), zap.Int("pid", main.pid))
	l.add(w)
	return w, nil
}

// ListWorkers lists the ids of all workers that have a directory, sorted. Entries that are not directories are
// skipped.
func (l *Launcher) ListWorkers() ([]string, error) {
	entries, err := os.ReadDir(l.cfg.Layout.Workers())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list workers: %w", err)
	}
	var ids []string
	for _, entry := range entries {
		if entry.IsDir() {
			ids = append(ids, entry.Name())
		}
	}
	slices.Sort(ids)
	return ids, nil
}

func (l *Launcher) newWorker(workerID string, user *osuser.Account) *Worker {
	return &Worker{
		l: l, id: workerID, user: user, done: make(chan struct{}),
		beats: localstate.NewHeartbeatReader(l.cfg.Layout.WorkerHeartbeats(workerID), time.Now),
	}
}

// start executes the invocation in a session of its own, with its output in files in the directory artifacts. Its input
// is empty if stdin is nil.
func (w *Worker) start(path string, invocation *Invocation, environ []string, artifacts string, stdin *os.File) (err error) {
	dir := w.l.cfg.Layout.Worker(w.id)
	var files []*os.File
	defer func() {
		for _, f := range files {
			err = cmp.Or(err, f.Close())
		}
	}()
	output := os.O_WRONLY | os.O_APPEND | os.O_CREATE
	if w.user != nil {
		output |= syscall.O_NOFOLLOW // /dev/tty is open to all, and would be the supervisor's terminal
	}
	for _, open := range []struct {
		path string
		flag int
	}{
		{os.DevNull, os.O_RDONLY},
		{filepath.Join(artifacts, outputName), output},
		{filepath.Join(artifacts, errorName), output},
	} {
		// Open without blocking, in case a worker has put a pipe there. The descriptor that the child gets is blocking
		// again.
		var f *os.File
		err := w.user.Do(func() (err error) {
			f, err = os.OpenFile(open.path, open.flag|syscall.O_NONBLOCK, 0o600)
			return err
		})
		if err != nil {
			return err
		}
		files = append(files, f)
	}
	std := slices.Clone(files)
	if stdin != nil {
		std[0] = stdin
	}
	process, err := w.group.Start(path, append([]string{path}, invocation.Args...), &os.ProcAttr{
		Dir: dir, Env: mergeEnv(w.user.Environ(environ), invocation.Env), Files: std, Sys: w.user.Process(),
	})
	if err != nil {
		return err
	}
	w.process = process
	// The child has not been reaped yet, so its pid cannot have been reused.
	if w.main, err = identify(process.Pid); err != nil {
		killed := process.Kill()
		_, waited := process.Wait()
		return errors.Join(err, killed, waited)
	}
	w.handle, _ = openProcess(w.main) // if it has exited already, the watcher notices
	return nil
}

// mergeEnv returns environ with the variables in set added or replaced.
func mergeEnv(environ []string, set map[string]string) []string {
	merged := slices.DeleteFunc(slices.Clone(environ), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		_, ok := set[name]
		return ok
	})
	for name, value := range set {
		merged = append(merged, name+"="+value)
	}
	slices.Sort(merged[len(merged)-len(set):])
	return merged
}
