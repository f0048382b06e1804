// SPDX-License-Identifier: Apache-2.0

// This file draws the demo.

package demoview

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

// topWords is how many words are shown.
const topWords = 10

// Demo describes the topology to show.
type Demo struct {
	// Name is the topology's name. Counts is the directory in which its tasks write their counts.
	Name, Counts string
	// NimbusPort is shown to the user, and Dial connects to that Nimbus.
	NimbusPort int64
	Dial       func(context.Context) (*leader.Nimbus, error)
	// Page is the address of the web UI, or "".
	Page string
	// KillWorker is called once while the counts grow, unless it is nil.
	KillWorker func() error
}

// View draws one demo.
type View struct {
	out     io.Writer
	demo    Demo
	started time.Time
	screen  bool // the output is a terminal, so each frame replaces the previous one
	before  map[string]int64
	at      time.Time
	// firstAck is the time from the start of the daemons to the first acked tuple, 0 until then.
	firstAck time.Duration
	crash    crash
}

// New returns a view that writes to out.
func New(out io.Writer, demo Demo) *View {
	file, ok := out.(*os.File)
	screen := false
	if ok {
		info, err := file.Stat()
		screen = err == nil && info.Mode()&os.ModeCharDevice != 0
	}
	return &View{out: out, demo: demo, started: time.Now(), screen: screen}
}

// Run draws until ctx ends: each second on a terminal, each five seconds elsewhere, and at once when the first tuple is acked.
func (v *View) Run(ctx context.Context, began time.Time) error {
	pause := 5 * time.Second
	if v.screen {
		pause = time.Second
	}
	ticker, poll := time.NewTicker(pause), time.NewTicker(20*time.Millisecond)
	defer ticker.Stop()
	defer poll.Stop()
	for due := true; ; {
		if due {
			if err := v.draw(ctx); err != nil && ctx.Err() == nil {
				return err
			}
		}
		select {
		case <-ticker.C:
			due = true
		case <-poll.C:
			_, err := os.Stat(filepath.Join(v.demo.Counts, "acked")) // the built-in spout creates it
			due = err == nil
			if due {
				v.firstAck = time.Since(began)
				poll.Stop()
			}
		case <-ctx.Done():
			return nil
		}
	}
}

func (v *View) draw(ctx context.Context) error {
	info, err := v.topology(ctx)
	if err != nil {
		return err
	}
	counts, err := readCounts(v.demo.Counts)
	if err != nil {
		return err
	}
	var page strings.Builder
	if v.screen {
		page.WriteString("\x1b[H\x1b[2J")
	}
	now := time.Now()
	fmt.Fprintf(&page, "gust demo, %s since submit (Ctrl-C ends it)\n\n", now.Sub(v.started).Round(time.Second))
	if v.firstAck > 0 {
		fmt.Fprintf(&page, "The first tuple was acked %.1f s after the start of the daemons.\n", v.firstAck.Seconds())
	}
	writeTopology(&page, info)
	v.writeWords(&page, counts, now)
	if v.demo.KillWorker != nil {
		text, err := v.crash.step(now, sum(counts), v.killWorker)
		if err != nil {
			return err
		}
		page.WriteString(text)
	}
	if v.demo.Page != "" {
		fmt.Fprintf(&page, "\nThe web UI is at %s", v.demo.Page)
	}
	fmt.Fprintf(&page, "\nFrom another terminal: gust storm list -c nimbus.thrift.port=%d\n\n", v.demo.NimbusPort)
	v.before, v.at = counts, now
	_, err = io.WriteString(v.out, page.String())
	return err
}

// killWorker returns the last total that the worker has written.
func (v *View) killWorker() (int64, error) {
	if err := v.demo.KillWorker(); err != nil {
		return 0, err
	}
	return Total(v.demo.Counts)
}

// Total returns the sum of the counts that the tasks have written into a directory.
func Total(dir string) (int64, error) {
	counts, err := readCounts(dir)
	return sum(counts), err
}

func (v *View) topology(ctx context.Context) (*storm.TopologyInfo, error) {
	nimbus, err := v.demo.Dial(ctx)
	if err != nil {
		return nil, err
	}
	defer nimbus.Close() //nolint:errcheck // the answer has been read
	return nimbus.GetTopologyInfoByNameWithOpts(ctx, v.demo.Name, &storm.GetInfoOptions{NumErrChoice: new(storm.NumErrorsChoice_ONE)})
}

// writeTopology shows the state of the topology and, for each worker, its tasks.
func writeTopology(page *strings.Builder, info *storm.TopologyInfo) {
	fmt.Fprintf(page, "topology %s (%s) is %s, up %d s, scheduler: %s\n", info.Name, info.ID, info.Status, info.UptimeSecs, info.GetSchedStatus())
	tasks := map[string][]string{}
	for _, e := range info.Executors {
		worker := fmt.Sprintf("%s:%d", e.Host, e.Port)
		tasks[worker] = append(tasks[worker], fmt.Sprintf("%s[%d-%d]", e.ComponentID, e.ExecutorInfo.TaskStart, e.ExecutorInfo.TaskEnd))
	}
	for _, worker := range slices.Sorted(maps.Keys(tasks)) {
		slices.Sort(tasks[worker])
		fmt.Fprintf(page, "worker %s runs %s\n", worker, strings.Join(tasks[worker], " "))
	}
	for component, errs := range info.Errors {
		if len(errs) > 0 {
			first, _, _ := strings.Cut(errs[0].Error, "\n")
			fmt.Fprintf(page, "error in %s: %s\n", component, first)
		}
	}
}

func (v *View) writeWords(page *strings.Builder, counts map[string]int64, now time.Time) {
	if len(counts) == 0 {
		page.WriteString("\nno counts yet: the Java worker is starting\n")
		return
	}
	words := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	seconds := now.Sub(v.at).Seconds()
	fmt.Fprintf(page, "\n%-12s %12s %10s\n", "word", "count", "per second")
	var total, rate float64
	for i, word := range words {
		speed := float64(counts[word]-v.before[word]) / seconds
		if v.before == nil || v.before[word] == 0 {
			speed = 0
		}
		total, rate = total+float64(counts[word]), rate+speed
		if i < topWords {
			fmt.Fprintf(page, "%-12s %12d %10.0f\n", word, counts[word], speed)
		}
	}
	fmt.Fprintf(page, "%-12s %12.0f %10.0f\n", "all words", total, rate)
}

// readCounts adds up what the tasks show; a task that has written nothing yet counts nothing.
func readCounts(dir string) (map[string]int64, error) {
	counts := map[string]int64{}
	files, err := filepath.Glob(filepath.Join(dir, "*", "*.now"))
	if err != nil {
		return nil, fmt.Errorf("look for counts: %w", err)
	}
	for _, name := range files {
		file, err := os.Open(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read counts: %w", err)
		}
		lines := bufio.NewScanner(file)
		for lines.Scan() {
			word, number, _ := strings.Cut(lines.Text(), "\t")
			count, err := strconv.ParseInt(number, 10, 64)
			if err != nil {
				_ = file.Close() // the parse error is the one to report
				return nil, fmt.Errorf("read counts from %s: %w", name, err)
			}
			counts[word] += count
		}
		if err := errors.Join(lines.Err(), file.Close()); err != nil {
			return nil, fmt.Errorf("read counts: %w", err)
		}
	}
	return counts, nil
}
