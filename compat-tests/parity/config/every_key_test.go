// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file compares the validation of every key with Storm's.

package config_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/testbed"
)

// checkedOnlyByGust are keys whose checks Storm declares but never runs, because their fields in DaemonConfig are not final. gust runs them,
// so that a mistyped limit is not ignored.
var checkedOnlyByGust = []string{config.StormWorkerCgroupCpuLimit, config.StormWorkerCgroupMemoryMbLimit}

func TestOnlyGustRefusesAMistypedLimit(t *testing.T) {
	var rows []row
	var questions []string
	for _, k := range checkedOnlyByGust {
		r := row{Daemon: `"` + k + `": "much"`}
		rows, questions = append(rows, r), append(questions, r.question(t))
	}
	for i, a := range ask(t, questions) {
		if err := rows[i].ours(); a.Class != "" || err == nil {
			t.Errorf("%s: Storm answered %q, and gust %v", questions[i], a.Text, err)
		}
	}
}

// TestValidateEveryKeyCompat gives every key of Storm every value of the palette, as a topology's conf and as a daemon's.
func TestValidateEveryKeyCompat(t *testing.T) {
	var rows []row
	for _, k := range config.StormKeys() {
		if config.IsSecret(k) { // gust's texts do not repeat these values: TestSecretInFaultDiff
			continue
		}
		if !config.InRelease(k, stormversion.Parse(testbed.Version).Major) { // gust checks the keys of both releases
			continue
		}
		for _, v := range palette {
			rows = append(rows, row{Topology: json.RawMessage(`{"` + k + `":` + v + `}`)})
			if !slices.Contains(checkedOnlyByGust, k) {
				rows = append(rows, row{Daemon: `"` + k + `": ` + v})
			}
		}
	}
	questions := make([]string, len(rows))
	for i, r := range rows {
		questions[i] = r.question(t)
	}
	faults := 0
	for i, a := range ask(t, questions) {
		if d := compare(a, rows[i].ours()); d != "" {
			t.Errorf("%s\n%s", questions[i], d)
		}
		if a.Class != "" {
			faults++
		}
	}
	t.Logf("%d confs, %d of them faulty", len(rows), faults)
	if faults < len(rows)/4 {
		t.Error("Storm found almost no faults: the question does not reach it")
	}
}
