// SPDX-License-Identifier: Apache-2.0

// This file starts a broker and three supervisors, and operates a word count on them.

package kafka

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
	"github.com/gust-stream/gust/internal/testbed/kafkawords"
)

const (
	testLimit = 20 * time.Minute
	stepLimit = 4 * time.Minute
)

const (
	twoWorkers = "topology.workers=2"
	earliest   = "words.strategy=EARLIEST"
	latest     = "words.strategy=LATEST"
)

func supervisors() []string { return []string{"one", "two", "three"} }

type words struct {
	*kafkawords.Job
	t    *testing.T
	site *gustcluster.Site
	// ctx ends with the current step.
	ctx context.Context
}

func startBroker(t *testing.T, properties ...string) *kafkatest.Broker {
	t.Helper()
	broker, err := kafkatest.Start(t.Context(), kafkatest.Options{Dir: t.TempDir(), Properties: append(properties, "log.cleaner.backoff.ms=200")})
	testbed.Must(t, err)
	t.Cleanup(broker.Close)
	return broker
}

// startWords adds some source files to the JAR.
func startWords(t *testing.T, sources ...string) *words {
	t.Helper()
	kafkatest.Need(t)
	return startWordsOn(t, testbed.Gust(t), supervisors(), sources...)
}

// startWordsOn uses one binary for the daemons and the commands.
func startWordsOn(t *testing.T, binary string, names []string, sources ...string) *words {
	t.Helper()
	kafkatest.Need(t)
	o := gustcluster.Options{
		Dir: t.TempDir(), Binary: binary, JVMs: 3, Supervisors: map[string]string{}, Slots: 2, MoreOf: map[string][]string{},
		More: []string{
			`topology.state.provider: "io.github.guststream.state.KeyValueStateProvider"`, "gust.worker.cds.enabled: false", "gust.update.healthy.secs: 1",
		},
	}
	for _, name := range names {
		memory, err := os.MkdirTemp("/dev/shm", "gust-machine-") //nolint:usetesting // it must be on a tmpfs
		testbed.Must(t, err)
		t.Cleanup(func() { testbed.Must(t, os.RemoveAll(memory)) })
		o.Supervisors[name] = "localhost"
		o.MoreOf[name] = []string{`gust.state.dir: "` + memory + `"`}
	}
	site := gustcluster.Prepare(t, o)
	ctx, cancel := context.WithTimeout(t.Context(), testLimit)
	t.Cleanup(cancel)
	jar, err := kafkawords.BuildJar(ctx, t.TempDir(), sources...)
	testbed.Must(t, err)
	home := testbed.Need(t, testbed.Home)
	job := &kafkawords.Job{Name: "words", Jar: jar, Out: t.TempDir(), Broker: startBroker(t)}
	job.Gust = func(ctx context.Context, args ...string) (string, error) {
		cmd := exec.CommandContext(ctx, binary, args...)
		cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+filepath.Join(site.Dir, "conf"), "STORM_HOME="+home)
		said, err := cmd.CombinedOutput()
		if err != nil {
			err = fmt.Errorf("gust %s: %w\n%s", args[0], err, said)
		}
		return string(said), err
	}
	testbed.Must(t, site.Start(ctx), job.Create(ctx))
	return &words{Job: job, t: t, site: site, ctx: ctx}
}

// step runs an operation with words of its own, and waits until the topology has caught up with the input.
func (w *words) step(name string, operate func()) {
	w.t.Helper()
	whole := w.ctx
	ctx, cancel := context.WithTimeout(whole, stepLimit)
	defer cancel()
	w.ctx = ctx
	began := time.Now()
	w.Begin(name)
	operate()
	testbed.Must(w.t, w.AwaitCommitted(ctx))
	w.ctx = whole
	w.t.Logf("%s took %v", name, time.Since(began).Round(time.Second))
}

// feed starts the steady input, and returns the function that stops it.
func (w *words) feed() func() error {
	stop := w.Feed(w.ctx)
	w.t.Cleanup(func() { _ = stop() }) // only a test that has failed has not stopped it
	return stop
}

func (w *words) gust(args ...string) string {
	w.t.Helper()
	said, err := w.Gust(w.ctx, args...)
	testbed.Must(w.t, err)
	return said
}

func (w *words) submit(conf ...string) string {
	w.t.Helper()
	said, err := w.Submit(w.ctx, conf...)
	testbed.Must(w.t, err)
	return said
}

func (w *words) await(what string, holds func() bool) {
	w.t.Helper()
	testbed.Must(w.t, testbed.Await(w.ctx, what, 100*time.Millisecond, func() (bool, error) { return holds(), nil }))
}

func (w *words) awaitOutput(want string, args ...string) {
	w.t.Helper()
	w.await(fmt.Sprintf("%q in the output of %q", want, args), func() bool { return strings.Contains(w.gust(args...), want) })
}

func (w *words) workers() []gustcluster.Worker {
	w.t.Helper()
	workers, err := w.site.Workers()
	testbed.Must(w.t, err)
	return workers
}

func (w *words) idOf(supervisor string) string {
	w.t.Helper()
	id, err := w.site.SupervisorID(supervisor)
	testbed.Must(w.t, err)
	return id
}

// drain drains a supervisor, and lets it return after meanwhile.
func (w *words) drain(supervisor string, meanwhile func()) {
	w.t.Helper()
	id := w.idOf(supervisor)
	w.gust("drain", id)
	meanwhile()
	w.gust("drain", id, "--undo")
}

func (w *words) drainAWorker() {
	w.t.Helper()
	w.drain(w.workers()[0].Supervisor, func() {})
}

func (w *words) restartSupervisors() {
	w.t.Helper()
	for _, name := range supervisors() {
		w.drain(name, func() { testbed.Must(w.t, w.site.Kill(name), w.site.StartDaemon(w.ctx, name)) })
	}
}

// rebalance waits until the topology has another number of workers.
func (w *words) rebalance(workers int) {
	w.t.Helper()
	w.gust("storm", "rebalance", w.Name, "-w", "5", "-n", strconv.Itoa(workers))
	w.await("the rebalance", func() bool { return len(w.workers()) == workers })
}

func (w *words) kill() {
	w.t.Helper()
	w.gust("storm", "kill", w.Name, "-w", "5")
	w.await("the end of the workers", func() bool { return len(w.workers()) == 0 })
}

// compare returns the errors of the phases that have any.
func (w *words) compare() map[string]kafkawords.Errors {
	w.t.Helper()
	wrong, err := w.Compare(w.ctx)
	testbed.Must(w.t, err)
	return wrong
}

func (w *words) expectExact() {
	w.t.Helper()
	if wrong := w.compare(); len(wrong) > 0 {
		w.t.Fatalf("the counts differ from the topic's: %+v\n%s", wrong, w.gust("events"))
	}
}
