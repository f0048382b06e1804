// SPDX-License-Identifier: Apache-2.0

// This file prints the results of repairs, whether a state server or Nimbus has carried them out.

package statectl

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/inspect"
)

// Incomplete returns an error that names the supervisors which have not done their part, or nil.
func Incomplete(o inspect.Outcome) error {
	if len(o.Failures) == 0 {
		return nil
	}
	return errors.New("not all states were reached: " + strings.Join(o.Failures, "; "))
}

// PrintVerified prints the result of a check. It does not call states intact that were not checked.
func PrintVerified(out io.Writer, o inspect.Outcome, asJSON bool) (err error) {
	damage := strings.Join(o.Damage, "\n")
	switch {
	case asJSON:
		err = termtext.PrintJSON(out, map[string]any{"damaged": damage != "", "damage": damage})
	case damage != "":
		_, err = fmt.Fprintln(out, termtext.HarmlessLines(damage))
	case len(o.Failures) == 0:
		_, err = fmt.Fprintln(out, "all states are intact")
	}
	return errors.Join(err, Incomplete(o))
}

// PrintRemoved prints how many states were removed.
func PrintRemoved(out io.Writer, o inspect.Outcome, asJSON bool) (err error) {
	if asJSON {
		err = termtext.PrintJSON(out, map[string]int{"removed": o.Done})
	} else {
		_, err = fmt.Fprintf(out, "removed %s\n", termtext.Plural(o.Done, "state"))
	}
	return errors.Join(err, Incomplete(o))
}

// PrintRestored prints how many states were restored, and returns an error that names the others.
func PrintRestored(out io.Writer, o inspect.Outcome, asJSON bool) (err error) {
	if asJSON {
		err = termtext.PrintJSON(out, map[string]int{"restored": o.Done, "damaged": len(o.Damage)})
	} else {
		_, err = fmt.Fprintf(out, "restored %s\n", termtext.Plural(o.Done, "state"))
	}
	if len(o.Damage) > 0 {
		err = errors.Join(err, errors.New(strings.Join(o.Damage, "\n")))
	}
	return errors.Join(err, Incomplete(o))
}
