// SPDX-License-Identifier: Apache-2.0

// This file prints what passed, what failed and what was slow.

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// slowestShown is how many tests the summary lists, and failureLines how many lines of a failed job are printed.
	// causeLines is how many of those the summary repeats.
	slowestShown = 25
	failureLines = 200
	causeLines   = 10
)

// testTime is how long one test took.
type testTime struct {
	name    string
	seconds float64
}

type report struct {
	out   io.Writer
	began time.Time

	passes, stale int
	failures      []string
	times         []testTime
	cpu, buildCPU time.Duration
	leftOut       map[string][]string // the tests, by the reason
}

func newReport(out io.Writer) *report {
	return &report{out: out, began: time.Now(), leftOut: map[string][]string{}}
}

// omission is a test that was skipped because it lacks something. Test is empty for a whole package.
type omission struct {
	Test   string `json:"test"`
	Reason string `json:"reason"`
}

// omissions finds them in a job's verbose output.
func omissions(output string) (found []omission) {
	message, test := regexp.MustCompile(`^(?:\s+\S+\.go:\d+: )?`+testbed.LeftOut+`(.*)`), ""
	for line := range strings.Lines(output) {
		if fields := strings.Fields(line); len(fields) == 3 && fields[0] == "===" {
			test, _, _ = strings.Cut(fields[2], "/")
		} else if match := message.FindStringSubmatch(line); match != nil {
			reason, _, _ := strings.Cut(match[1], ": stat ")
			found = append(found, omission{test, reason})
		}
	}
	return found
}

func (r *report) omit(job string, found []omission) {
	for _, o := range found {
		r.leftOut[o.Reason] = append(r.leftOut[o.Reason], strings.TrimSuffix(job, " "+o.Test)+" "+o.Test)
	}
}

// skipped reports a job that is not run again.
func (r *report) skipped(name string, pass record, current bool) {
	r.passes++
	r.omit(name, pass.LeftOut)
	note := "cached"
	if !current {
		r.stale++
		note = "passed earlier, NOT with these inputs"
	}
	fmt.Fprintf(r.out, "done %6.1fs  %s (%s)\n", pass.Took.Seconds(), name, note)
}

// ended reports a job that was run.
func (r *report) ended(result result) {
	data, err := os.ReadFile(result.log)
	if err != nil {
		data = []byte(err.Error())
	}
	for _, match := range regexp.MustCompile(`(?m)^--- (?:PASS|FAIL): (\S+) \(([\d.]+)s\)`).FindAllStringSubmatch(string(data), -1) {
		seconds, _ := strconv.ParseFloat(match[2], 64) // it is a number by the pattern
		r.times = append(r.times, testTime{strings.TrimSuffix(result.name, " "+match[1]) + " " + match[1], seconds})
	}
	verdict := "ok  "
	if result.err != nil {
		verdict = "FAIL"
	}
	r.omit(result.name, result.leftOut)
	r.cpu, r.buildCPU = r.cpu+result.cpu, r.buildCPU+result.buildCPU
	details := fmt.Sprintf("processor %.0fs", result.cpu.Seconds())
	if result.buildCPU >= time.Second {
		details += fmt.Sprintf(" and %.0fs to build", result.buildCPU.Seconds())
	}
	if result.waited >= time.Second {
		details += fmt.Sprintf("; waited %.0fs for JVMs", result.waited.Seconds())
	}
	fmt.Fprintf(r.out, "%s %6.1fs  %s (%s; at %s)\n", verdict, result.took.Seconds(), result.name, details, r.elapsed())
	if result.err == nil {
		if result.notes {
			fmt.Fprint(r.out, string(data))
		}
		r.passes++
		return
	}
	lines := failureOutput(string(data))
	headline := fmt.Sprintf("%s: %v; see %s", result.name, result.err, result.log)
	r.failures = append(r.failures, strings.Join(append([]string{headline}, causes(lines)...), "\n   | "))
	for _, line := range lines {
		fmt.Fprintln(r.out, "   |", line)
	}
}

func (r *report) elapsed() time.Duration { return time.Since(r.began).Round(time.Second) }

// failureOutput returns the end of a job's verbose output, without what the tests that passed have printed.
func failureOutput(output string) []string {
	passed := map[string]bool{}
	for _, match := range regexp.MustCompile(`(?m)^\s*--- PASS: (\S+)`).FindAllStringSubmatch(output, -1) {
		passed[match[1]] = true
	}
	var lines []string
	speaker := ""
	for line := range strings.SplitSeq(strings.TrimSpace(output), "\n") {
		fields := append(strings.Fields(line), "", "", "")
		switch {
		case fields[0] == "===":
			speaker = fields[2]
		case fields[0] == "---" && fields[1] == "PASS:":
			speaker = ""
		case !passed[speaker] || !strings.HasPrefix(line, "    ") || fields[0] == "---": // a test's own lines are indented
			lines = append(lines, line)
		}
	}
	if len(lines) > failureLines { // a panic says at its start what went wrong, and a test at its end
		lines = slices.Concat(lines[:failureLines/2], []string{"..."}, lines[len(lines)-failureLines/2:])
	}
	return lines
}

// causes picks the few lines of a failure that name the test and the cause. They are repeated at the very end of the run, because a CI
// system may keep only the end of a long log.
func causes(lines []string) []string {
	telling := regexp.MustCompile(`FAIL: |^panic: |DATA RACE|^(Previous )?([Rr]ead|[Ww]rite) at |^\s*\w+_test\.go:\d+: |unexpected goroutines`)
	var picked []string
	for i, line := range lines {
		if !telling.MatchString(line) {
			continue
		}
		if strings.Contains(line, " at 0x") && i+1 < len(lines) { // the next line names the function that raced
			line += lines[i+1]
		}
		picked = append(picked, fmt.Sprintf("%.300s", line))
	}
	if len(picked) == 0 {
		picked = lines
	}
	return picked[max(0, len(picked)-causeLines):]
}

// slowest prints the slowest tests, and writes the times of all tests into a directory.
func (r *report) slowest(dir string) error {
	if len(r.times) == 0 {
		return nil
	}
	slices.SortFunc(r.times, func(a, b testTime) int { return cmp.Compare(b.seconds, a.seconds) })
	var lines []string
	for _, t := range r.times {
		lines = append(lines, fmt.Sprintf("     %6.1fs  %s\n", t.seconds, t.name))
	}
	file := filepath.Join(dir, "times.txt")
	err := os.WriteFile(file, []byte(strings.Join(lines, "")), 0o644)
	fmt.Fprintf(r.out, "== the slowest tests of this run (%s has all)\n%s", file, strings.Join(lines[:min(len(lines), slowestShown)], ""))
	fmt.Fprintf(r.out, "== processor time: %s in jobs and %s to build them\n", r.cpu.Round(time.Second), r.buildCPU.Round(time.Second))
	return err
}

// verdict prints what was left out and how many jobs passed. It fails unless all did.
func (r *report) verdict(interrupted bool) (err error) {
	for _, reason := range slices.Sorted(maps.Keys(r.leftOut)) {
		tests := slices.Compact(slices.Sorted(slices.Values(r.leftOut[reason])))
		fmt.Fprintf(r.out, "== LEFT OUT: %s\n     %s\n", reason, strings.Join(tests, "\n     "))
	}
	fmt.Fprintf(r.out, "== %d jobs passed and %d failed, in %s\n", r.passes, len(r.failures), r.elapsed())
	if r.stale > 0 {
		fmt.Fprintf(r.out, "== %d of the passes are from earlier runs with other inputs\n", r.stale)
	}
	if interrupted {
		err = errors.Join(err, errors.New("the run was interrupted"))
	}
	if len(r.failures) > 0 {
		err = errors.Join(err, fmt.Errorf("these jobs failed:\n%s", strings.Join(r.failures, "\n")))
	}
	return err
}
