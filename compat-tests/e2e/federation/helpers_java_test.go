// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has a Python bolt with copies between Java workers.

package federation

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestHelpersBetweenJavaNeighbours(t *testing.T) {
	s := gustcluster.Prepare(t, gustcluster.Options{
		Dir: t.TempDir(), Supervisors: map[string]string{"one": "localhost"}, Slots: 2,
		More: []string{"gust.topology.copies: {split: {merge: ordered, most: 1}}"},
	})
	testbed.Must(t, s.Start(t.Context()))
	out := books(t.TempDir())
	if err := s.JavaSubmit(t.Context(), "org.gust.compat.WordCount", "java", string(out)); err == nil || !strings.Contains(err.Error(), "do not support scale-out") {
		t.Errorf("a Java bolt with copies: %v", err)
	}
	testbed.Must(t, s.JavaSubmit(t.Context(), "org.gust.compat.PythonWordCount", "words", string(out), "compat.rows=1000", "topology.message.timeout.secs=120"))
	poll().Check(t, "a route", func() (bool, error) {
		_, err := try(t, s, "copy words split")
		return err == nil, nil
	})
	if text, err := try(t, s, "copy words count"); err == nil || !strings.Contains(text, "runs on Java workers") {
		t.Errorf("gust copy of a Java bolt: %v: %s", err, text)
	}
	poll().Check(t, "all acks", func() (bool, error) {
		book, err := ledger.Read(string(out))
		return ledger.Distinct(book.Verb("sentences", "acked"), 0) == 1000, err
	})
	if twice := out.counted(t); twice > 0 {
		t.Errorf("%d words came twice", twice)
	}
	pids, err := filepath.Glob(filepath.Join(s.LocalDir("one"), "workers", "*", "pids", "*"))
	testbed.Must(t, err)
	if len(pids) != 6 {
		t.Errorf("two workers, two children and their two copies should run: %v", pids)
	}
}
