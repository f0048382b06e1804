// SPDX-License-Identifier: Apache-2.0

// This file tests what "gust tap --follow" prints.

package topologycmd

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/thrift/extension"
)

func TestATapFollowsThroughARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		restarting := extension.WithCode(extension.Conflict, errors.New("it is not running yet"))
		killed := extension.WithCode(extension.NotFound, errors.New("no such topology"))
		follow := func(asJSON bool, answers ...error) (string, error) {
			var out strings.Builder
			cmd := &cobra.Command{}
			cmd.SetContext(t.Context())
			cmd.SetOut(&out)
			cmd.SetErr(&out)
			err := printSamples(cmd, func(context.Context) (s tap.Sample, err error) {
				if err, answers = answers[0], answers[1:]; err == nil {
					s.Tuples = []tap.Tuple{{Fields: []string{"word"}, Values: []json.RawMessage{[]byte("\"\u009b2J\"")}}}
				}
				return s, err
			}, true, asJSON)
			return out.String(), err
		}
		for _, asJSON := range []bool{false, true} {
			out, err := follow(asJSON, nil, restarting, nil, killed)
			if !errors.Is(err, killed) || strings.Count(out, `"\u009b2J"`) != 2 || !strings.Contains(out, "not running yet") {
				t.Errorf("%v after:\n%s", err, out)
			}
		}
		if _, err := follow(false, restarting, killed); !errors.Is(err, restarting) {
			t.Errorf("a refusal of the first sample gives %v", err)
		}
	})
}
