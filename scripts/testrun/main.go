// SPDX-License-Identifier: Apache-2.0

// This file reads the command line and runs one tier.

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

type options struct {
	all, rest, check, resume, again, list bool
	only, area, since                     string
	jobs                                  int
	within                                time.Duration
}

func main() {
	var o options
	flag.BoolVar(&o.all, "all", false, "run the jobs of make test-all")
	flag.BoolVar(&o.rest, "rest", false, "run the jobs that make ci adds to make test")
	flag.BoolVar(&o.check, "check", false, "run only the short tests and the linters of what has changed")
	flag.StringVar(&o.since, "since", "", "with -check, the commit to compare with (default: where the branch left its upstream or main)")
	flag.DurationVar(&o.within, "within", 90*time.Second, "with -check, the time after which no more importers are tested")
	flag.BoolVar(&o.resume, "resume", false, "also skip the jobs that have passed with other inputs")
	flag.BoolVar(&o.again, "again", false, "skip nothing")
	flag.BoolVar(&o.list, "list", false, "print the names of the jobs and run nothing")
	flag.StringVar(&o.only, "only", "", "run only the jobs whose names match this regular expression")
	flag.StringVar(&o.area, "area", "", "run only the jobs of one area: "+strings.Join(areas(), ", "))
	flag.IntVar(&o.jobs, "jobs", 2*runtime.NumCPU(), "the most jobs that run at a time")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, o)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
		os.Exit(1)
	}
}

func (o options) validate() (err error) {
	flag.Visit(func(f *flag.Flag) {
		if o.check && slices.Contains([]string{"all", "rest", "resume", "again", "only", "area"}, f.Name) {
			err = fmt.Errorf("-%s does not apply to make check", f.Name)
		} else if !o.check && (f.Name == "since" || f.Name == "within") {
			err = fmt.Errorf("-%s applies only to make check", f.Name)
		}
	})
	switch {
	case flag.NArg() > 0:
		return fmt.Errorf("unexpected argument %q; -only selects jobs", flag.Arg(0))
	case o.all && o.rest:
		return errors.New("-all includes -rest; give only one of them")
	case o.jobs < 1:
		return errors.New("-jobs must be at least 1")
	case o.area != "" && !slices.Contains(areas(), o.area):
		return fmt.Errorf("unknown area %q; the areas are %s", o.area, strings.Join(areas(), ", "))
	default:
		return err
	}
}

func (o options) tier() tier {
	switch {
	case o.all:
		return tierAll
	case o.rest:
		return tierRest
	default:
		return tierQuick
	}
}

func run(ctx context.Context, o options) error {
	name := string(o.tier())
	runJobs := runTier
	if o.check {
		name = "check"
		runJobs = runCheck
	}
	logs, err := filepath.Abs(filepath.Join("build", "test", name))
	if err := errors.Join(err, o.validate(), os.MkdirAll(logs, 0o755)); err != nil {
		return err
	}
	return runJobs(ctx, o, logs)
}

func runTier(ctx context.Context, o options, logs string) error {
	only, err := regexp.Compile(o.only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	binaries, err := os.MkdirTemp("", "gust-tests")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(binaries) }() // it is in the temporary directory
	all, err := listPackages(ctx, o.tier().tags())
	if err != nil {
		return err
	}
	if err := all.checkPatterns(racedInCI()); err != nil {
		return err
	}
	jobs := slices.DeleteFunc(plan(all, o.tier(), binaries), func(j job) bool { return !only.MatchString(j.name) || o.area != "" && j.area != o.area })
	if err := onJavaOfRelease(jobs, testbed.Version); err != nil {
		return err
	}
	if len(jobs) == 0 {
		return fmt.Errorf("no job matches -only %q and -area %q", o.only, o.area)
	}
	if o.list {
		printNames(jobs)
		return nil
	}
	files, err := git(ctx, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err := errors.Join(err, buildGust()); err != nil {
		return err
	}
	records, err := openRecords(logs, newCheckout(files, all))
	if err != nil {
		return err
	}
	report := newReport(os.Stdout)
	jobs = slices.DeleteFunc(jobs, func(j job) bool {
		last, current := records.last(j)
		skip := last.Passed && !o.again && (current || o.resume)
		if skip {
			report.skipped(j.name, last, current)
		}
		return skip
	})
	records.longestFirst(jobs)
	formBatches(jobs, binaries)
	var faults error
	runAll(ctx, jobs, logs, o.jobs, testLimit, func(r result) {
		report.ended(r)
		faults = errors.Join(faults, records.note(r))
	})
	return errors.Join(faults, report.slowest(logs), report.verdict(ctx.Err() != nil))
}

// buildGust builds the working tree once for all jobs.
func buildGust() error {
	if err := os.Unsetenv("GUST_BINARY"); err != nil {
		return err
	}
	binary, err := testbed.Binary()
	return errors.Join(err, os.Setenv("GUST_BINARY", binary))
}

func printNames(jobs []job) {
	for _, j := range jobs {
		fmt.Fprintln(os.Stdout, j.name)
	}
}
