// SPDX-License-Identifier: Apache-2.0

// This file remembers which jobs have passed, with which inputs, and how long they took.

package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// record is the last run of a job.
type record struct {
	Passed bool          `json:"passed"`
	Took   time.Duration `json:"took_ns"`
	// Digest covers the job's own inputs and those that were observed.
	Digest   string     `json:"digest"`
	Observed []string   `json:"observed,omitempty"`
	LeftOut  []omission `json:"left_out,omitempty"`
}

// records are those of one tier.
type records struct {
	file   string
	source *checkout
	byName map[string]record
}

func openRecords(dir string, source *checkout) (*records, error) {
	r := &records{file: filepath.Join(dir, "records.json"), source: source, byName: map[string]record{}}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	return r, r.read()
}

// read adds the records of the file, if there is one.
func (r *records) read() error {
	data, err := os.ReadFile(r.file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(data, &r.byName)
	}
	if err != nil {
		return fmt.Errorf("read %s, which may be deleted: %w", r.file, err)
	}
	return nil
}

// last returns a job's last run, and whether its inputs are still the same.
func (r *records) last(j job) (last record, current bool) {
	last = r.byName[j.name]
	return last, last.Digest != "" && last.Digest == r.source.digest(j, last.Observed)
}

// longestFirst orders jobs by their last times, so that no long one is left for the end. Those without a record keep their order.
func (r *records) longestFirst(jobs []job) {
	took := func(j job) time.Duration { return cmp.Or(r.byName[j.name].Took, testLimit) }
	slices.SortStableFunc(jobs, func(a, b job) int { return cmp.Compare(took(b), took(a)) })
}

// note stores a result at once, so that it outlasts an interruption. It keeps the results that runs of other areas have stored meanwhile.
func (r *records) note(result result) error {
	lock, err := os.Open(filepath.Dir(r.file))
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }() // It was only read.
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	if err := r.read(); err != nil {
		return err
	}
	r.byName[result.name] = record{
		Passed: result.err == nil, Took: result.took, LeftOut: result.leftOut,
		Digest: r.source.digest(result.job, result.observed), Observed: result.observed,
	}
	data, err := json.Marshal(r.byName)
	if err == nil {
		err = os.WriteFile(r.file+".new", data, 0o644)
	}
	if err != nil {
		return err
	}
	return os.Rename(r.file+".new", r.file)
}
