// SPDX-License-Identifier: Apache-2.0

// The Judge, which has topologies analysed and remembers the results.

package patience

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/semaphore"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/state/discovery"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// roundEvery is how often new topologies are looked for.
	roundEvery = 2 * time.Second
	// startSecs is the uptime before which a topology is analysed only on demand, so that the JVM does not slow the start of its workers.
	startSecs = 4
	// An analysis that could not run is tried again, with pauses that double from firstRetry to lastRetry.
	firstRetry = time.Minute
	lastRetry  = time.Hour
	// answerWithin limits the wait of a client for an analysis.
	answerWithin = 20 * time.Second
)

// Config holds the settings of a Judge.
type Config struct {
	// Conf is Nimbus's, and Sources has its Storm home.
	Conf    config.Conf
	Sources config.Sources
}

// Deps holds the collaborators of a Judge. They must be set before any method is called.
type Deps struct {
	Model       *model.Model
	Blobs       Blobs
	Detector    Detector
	Leader      Leader
	Replication Replication
	Log         *zap.Logger
	Now         func() time.Time
	// Discover is discovery.Discover.
	Discover func(context.Context, discovery.Input) discovery.Report
}

// Blobs is the part of the blob store that this package uses.
type Blobs interface {
	Open(key string) (*blobstore.Blob, error)
}

// Detector is what this package needs from package failure.
type Detector interface {
	Times(t *model.Topology) (early, late time.Duration)
}

// Leader is what this package needs from package election.
type Leader interface {
	Ready() bool
	AssertLeader() error
}

// Replication is what this package needs from package replication.
type Replication interface {
	StatefulComponents() func(t *model.Topology, component string) bool
}

// Judge knows what the components of each topology would lose. It is safe for concurrent use.
type Judge struct {
	Deps
	cfg    Config
	wakeup chan struct{}
	// submits limits the analyses for which submits wait.
	submits *semaphore.Weighted

	// mu guards analyses, which is indexed by topology id, and their fields. No other lock is taken while it is held.
	mu       sync.Mutex
	analyses map[string]*analysis
}

// analysis is that of one topology with one value of the keys on which it depends.
type analysis struct {
	settings string
	// report is nil until done is closed.
	report *discovery.Report
	done   chan struct{}
	// wanted is set if somebody has asked for the result.
	wanted bool
	// failures counts the runs that have failed, and retry is when the next is due.
	failures int
	retry    time.Time
}

// New returns a Judge that knows no topology. It starts nothing.
func New(cfg Config) *Judge {
	return &Judge{cfg: cfg, wakeup: make(chan struct{}, 1), submits: semaphore.NewWeighted(1), analyses: map[string]*analysis{}}
}

// Stakes says what each of the user's components would lose. It returns at once, and has a missing analysis made next.
func (j *Judge) Stakes(t *model.Topology) map[string]monitor.Stake {
	f := j.factsOf(t)
	f.report, _ = j.want(t)
	return f.stakes()
}

// Replacement answers monitor.GetReplacement.
func (j *Judge) Replacement(ctx context.Context, q monitor.Query) (monitor.Replacement, error) {
	if err := j.Leader.AssertLeader(); err != nil {
		return monitor.Replacement{}, err
	}
	t := j.Model.ByID(q.ID)
	if t == nil {
		return monitor.Replacement{}, monitor.UnknownError(fmt.Sprintf("no topology %q is running", q.ID))
	}
	if j.needsAnalysis(t) {
		_, done := j.want(t)
		ctx, cancel := context.WithTimeout(ctx, answerWithin)
		defer cancel()
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
	early, late := j.Detector.Times(t)
	general, _ := j.factsOf(t).settled()
	return monitor.Replacement{
		EarlySecs: int64(early / time.Second), LateSecs: int64(late / time.Second), Reason: general.Reason, Components: j.Stakes(t),
	}, nil
}

func (j *Judge) factsOf(t *model.Topology) facts {
	stateful := j.Replication.StatefulComponents()
	return facts{
		Topology: t, earlyByDefault: j.cfg.Conf.Bool(config.GustTopologyReplaceEarly, false),
		hasKeyedState: func(component string) bool { return stateful != nil && stateful(t, component) },
	}
}

func (j *Judge) needsAnalysis(t *model.Topology) bool {
	_, settled := j.factsOf(t).settled()
	return t.Readable() && !settled
}

// want returns a topology's report, or nil and a channel that is closed when there is one.
func (j *Judge) want(t *model.Topology) (*discovery.Report, <-chan struct{}) {
	j.mu.Lock()
	defer j.mu.Unlock()
	a := j.analysisOf(t)
	if a.report == nil && !a.wanted {
		a.wanted = true
		select {
		case j.wakeup <- struct{}{}:
		default:
		}
	}
	return a.report, a.done
}

// analysisOf returns the analysis that fits a topology's present conf. The caller holds mu.
func (j *Judge) analysisOf(t *model.Topology) *analysis {
	settings := fmt.Sprint(t.Readable(), t.Code.Conf[config.GustStateFields], t.Code.Conf[config.GustTopologyEngines])
	if a := j.analyses[t.ID]; a == nil || a.settings != settings {
		j.analyses[t.ID] = &analysis{settings: settings, done: make(chan struct{})}
	}
	return j.analyses[t.ID]
}

// Run analyses topologies until ctx ends.
func (j *Judge) Run(ctx context.Context) error {
	round := time.NewTicker(roundEvery)
	defer round.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-j.wakeup:
		case <-round.C:
		}
		for j.Leader.Ready() && ctx.Err() == nil {
			t, a := j.next()
			if t == nil {
				break
			}
			j.record(t, a, j.analyse(ctx, t))
		}
	}
}

// next forgets the topologies that have ended, and returns one whose analysis is due, or nil.
func (j *Judge) next() (next *model.Topology, its *analysis) {
	now := j.Now()
	canReplace := len(j.Model.Supervisors()) > 1
	topologies := slices.DeleteFunc(j.Model.All(), func(t *model.Topology) bool { return !j.needsAnalysis(t) })
	ids := map[string]bool{}
	for _, t := range topologies {
		ids[t.ID] = true
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	maps.DeleteFunc(j.analyses, func(id string, _ *analysis) bool { return !ids[id] })
	for _, t := range topologies {
		a := j.analysisOf(t)
		runs := t.Assignment != nil && t.Uptime(now) >= startSecs
		isNew := a.report == nil && runs && canReplace
		mayRetry := a.failures > 0 && !now.Before(a.retry)
		switch {
		case a.report == nil && a.wanted:
			return t, a
		case isNew, mayRetry:
			next = t
			its = a
		}
	}
	return next, its
}

// analyse has the JVM read the JARs where the blob store has them.
func (j *Judge) analyse(ctx context.Context, t *model.Topology) discovery.Report {
	return j.Discover(ctx, discovery.Input{
		ID: t.ID, Conf: t.Code.Conf, Topology: t.Code.User, Sources: j.cfg.Sources, Download: j.link,
	})
}

// Analyser returns a function that analyses a version which is not stored yet, and whose JAR is a file. One such JVM runs at a time.
func (j *Judge) Analyser(jar func() (string, error)) func(context.Context, *model.Code, map[string][]string) (*discovery.Report, error) {
	return func(ctx context.Context, c *model.Code, settings map[string][]string) (*discovery.Report, error) {
		file, err := jar()
		if err == nil {
			err = j.submits.Acquire(ctx, 1)
		}
		if err != nil {
			return nil, err
		}
		defer j.submits.Release(1)
		id := c.Conf.String(config.StormId, "")
		download := func(ctx context.Context, key, path string) error {
			if key == model.JarKey(id) {
				return linkTo(file, path)
			}
			return j.link(ctx, key, path)
		}
		report := j.Discover(ctx, discovery.Input{ID: id, Conf: c.Conf, Topology: c.User, Sources: j.cfg.Sources, Download: download, Settings: settings})
		if report.Failure != nil {
			j.Log.Warn("cannot analyse a submitted topology", zap.String("topology_id", id), zap.Error(report.Failure))
		}
		return &report, ctx.Err()
	}
}

// link makes a path lead to the file of a blob, which saves a copy of a large JAR.
func (j *Judge) link(_ context.Context, key, path string) error {
	blob, err := j.Blobs.Open(key)
	if err != nil {
		return fmt.Errorf("open blob %s: %w", key, err)
	}
	defer blob.Close() //nolint:errcheck // only its name is used
	return linkTo(blob.Name(), path)
}

func linkTo(file, path string) error {
	file, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	return os.Symlink(file, path)
}

func (j *Judge) record(t *model.Topology, a *analysis, report discovery.Report) {
	if report.Failure != nil {
		j.Log.Warn("cannot analyse a topology; its Java workers get Storm's time on a silent machine",
			zap.String("topology_id", t.ID), zap.Error(report.Failure))
	}
	now := j.Now()
	j.mu.Lock()
	defer j.mu.Unlock()
	if a.report == nil {
		close(a.done)
	}
	a.report = &report
	if report.Failure == nil {
		a.failures = 0
		return
	}
	a.retry = now.Add(backoff.Delay(firstRetry, lastRetry, a.failures))
	a.failures++
}
