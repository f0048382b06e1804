// SPDX-License-Identifier: Apache-2.0

// This file measures the search of a large log by "gust logviewer". Storm's logviewer is on no registry, so nothing stands beside it.

package measure

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	logBytes = 1 << 30
	// rareWord has only letters that every line has too.
	rareWord = "deserialize"
)

// withLogSearch adds this file's rows to a group.
func withLogSearch(others Group) Group {
	own := Group{Rows: []report.Row{
		{
			ID: "log-search", Title: "search of a 1 GiB log in the page cache for a word at its end", Gust: "log-search gust",
			Unit: report.Seconds, Factor: logBytes / 1e9, Target: "at least 1 GB/s",
		},
		{
			ID: "log-search-memory", Title: "what the logviewer's peak of resident memory grows by in those searches", Gust: "log-search-memory gust",
			Unit: report.Bytes, Factor: 8 << 20, Target: "at most 8 MiB",
		},
	}}
	all := others
	all.Rows = slices.Concat(others.Rows, own.Rows)
	all.Measure = func(ctx context.Context, r *Run) (err error) {
		if r.Wants(own) && r.Side != "stock" {
			dir := filepath.Join(r.Site.Dir, "log-search")
			err = r.Lock.Hold(ctx, func() error { return errors.Join(r.searchLog(ctx, dir), os.RemoveAll(dir)) })
		}
		if err != nil || !r.Wants(others) {
			return err
		}
		return others.Measure(ctx, r)
	}
	return all
}

func (r *Run) searchLog(ctx context.Context, dir string) error {
	ports, err := testbed.Ports(1)
	if err := errors.Join(err, writeLog(filepath.Join(dir, "workers-artifacts", "large", "6700"))); err != nil {
		return err
	}
	viewer, err := testbed.Start(testbed.Command{Name: "logviewer", Log: filepath.Join(dir, "out"), Argv: []string{
		r.Site.Gust, "logviewer", "--bind", "127.0.0.1", "--storm-home", r.Site.Home, "-c", "storm.log.dir=" + dir, "-c", fmt.Sprint("logviewer.port=", ports[0]),
	}})
	if err != nil {
		return err
	}
	defer viewer.Stop()
	if err := testbed.Await(ctx, "the logviewer", 20*time.Millisecond, func() (bool, error) {
		return strings.Contains(viewer.Output(), "logs are served"), viewer.Ended()
	}); err != nil {
		return err
	}
	before, err := peakMemory(viewer.PID())
	if err != nil {
		return err
	}
	for i := range r.Reps + 1 { // the first brings all into the page cache
		began := time.Now()
		if err := searchOnce(ctx, ports[0]); err != nil {
			return err
		}
		if took := time.Since(began); i > 0 {
			r.Samples.AddTime("log-search gust", took)
			r.Say("gust: the log is searched at %.1f GB/s", logBytes/1e9/took.Seconds())
		}
	}
	after, err := peakMemory(viewer.PID())
	r.Samples.Add("log-search-memory gust", float64(after-before))
	return err
}

// writeLog writes lines as a Java worker's, and then the rare word.
func writeLog(dir string) error {
	var block bytes.Buffer
	for block.Len() < 1<<20 {
		n := rand.Uint32()
		fmt.Fprintf(&block, "2026-03-01 12:%02d:%02d.%03d o.a.s.e.b.BoltExecutor Thread-%d-count-executor[%d, %[5]d] [INFO] "+
			"Processing received message source: split:%d, stream: default, size: %d, id: {%d}\n", n%60, n/60%60, n%1000, n%31, n%17, n%13, n%997, n)
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(dir, "worker.log"))
	if err != nil {
		return err
	}
	for written := 0; written < logBytes && err == nil; written += 1 << 20 {
		_, err = file.Write(block.Bytes()[:1<<20])
	}
	_, last := file.WriteString(rareWord)
	return errors.Join(err, last, file.Sync(), file.Close()) // or the disk is written beside the search
}

func searchOnce(ctx context.Context, port int) error {
	address := fmt.Sprintf("http://127.0.0.1:%d/api/v1/search?file=large/6700/worker.log&search-string=%s", port, rareWord)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	text, err := io.ReadAll(answer.Body)
	if !bytes.Contains(text, fmt.Appendf(nil, `"byteOffset":%d,`, logBytes)) {
		err = errors.Join(err, fmt.Errorf("search the log: it answers %s", text))
	}
	return errors.Join(err, answer.Body.Close())
}

// peakMemory is the most bytes that a process has had resident.
func peakMemory(pid int) (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	var kB int64
	_, rest, _ := strings.Cut(string(text), "VmHWM:")
	_, err = fmt.Sscan(rest, &kB)
	return kB << 10, err
}
