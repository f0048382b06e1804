// SPDX-License-Identifier: Apache-2.0

package testbed_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// outcome notes how a helper would end a test.
type outcome struct {
	testing.TB

	text string
}

func (o *outcome) Skip(args ...any)  { o.text += "skip " + fmt.Sprint(args...) }
func (o *outcome) Fatal(args ...any) { o.text += "fail " + fmt.Sprint(args...) }
func (o *outcome) Fatalf(format string, args ...any) {
	o.text += "fail " + fmt.Sprintf(format, args...)
}

func TestAMissingPartSkipsExceptUnderCI(t *testing.T) {
	for ci, want := range map[string]string{"": "skip " + testbed.LeftOut, "true": "fail "} {
		t.Setenv("CI", ci)
		part, program := &outcome{TB: t}, &outcome{TB: t}
		testbed.NeedPart(part, "build/nothing", "make it")
		testbed.NeedProgram(program, "gust-nothing", "make it")
		for _, got := range []string{part.text, program.text} {
			if !strings.HasPrefix(got, want) || !strings.Contains(got, "make it") {
				t.Errorf("with CI=%s: %s", ci, got)
			}
		}
	}
}

func TestAPollExplainsItsFailure(t *testing.T) {
	o := &outcome{TB: t}
	testbed.Poll{Limit: time.Millisecond, Explain: func() string { return "the log" }}.Retry(o, "a leader", func() error { return errors.New("refused") })
	for _, want := range []string{"fail await a leader: not within 1ms", "the log", "refused"} {
		if !strings.Contains(o.text, want) {
			t.Errorf("%q lacks %q", o.text, want)
		}
	}
}
