// SPDX-License-Identifier: Apache-2.0

// This file prints the entries of states.

package statectl

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"unicode/utf8"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/inspect"
)

// maxKeyColumn limits the width to which keys are padded, so that one long key does not widen all lines.
const maxKeyColumn = 40

// PrintEntries prints one line for each entry, after a header if that is wanted and there are entries.
func PrintEntries(out io.Writer, entries []inspect.Entry, header bool) error {
	components, keys := len("COMPONENT"), len("KEY")
	for i := range entries {
		components = max(components, utf8.RuneCountInString(origin(&entries[i])))
		keys = max(keys, min(utf8.RuneCountInString(entries[i].KeyText), maxKeyColumn))
	}
	w := bufio.NewWriter(out)
	line := func(component, task, key, value string) {
		fmt.Fprintf(w, "%-*s  %-4s  %-*s  %s\n", components, termtext.Harmless(component), task, keys, key, value)
	}
	if header && len(entries) > 0 {
		line("COMPONENT", "TASK", "KEY", "VALUE")
	}
	for i := range entries {
		e := &entries[i]
		value := e.ValueText
		if e.Truncated && e.Snapshot {
			value += fmt.Sprintf("  (cut; the snapshot has %d bytes)", e.ValueBytes)
		} else if e.Truncated {
			value += fmt.Sprintf("  (cut; the value has %d bytes)", e.ValueBytes)
		}
		if e.ValueClass != "" {
			value += "  (" + e.ValueClass + ")"
		}
		if e.KeyHex != "" {
			value += "  (key " + e.KeyHex + ")"
		}
		line(origin(e), strconv.Itoa(int(e.Task)), cmp.Or(e.KeyText, "-"), value)
	}
	return w.Flush()
}

// origin returns an entry's component, with its field if it has one. A column for fields would be missing from the header of a scan that
// begins with other states.
func origin(e *inspect.Entry) string {
	if e.Field == "" {
		return e.Component
	}
	return e.Component + "[" + e.Field + "]"
}

// Scan holds the options of "gust state scan". A Limit of 0 means all entries.
type Scan struct {
	After string
	Limit int
	JSON  bool
}

// Print prints page after page, so its memory does not grow with the state. The JSON has the fields of a inspect.Page. If a later page
// fails, the output is complete up to the cursor that it names.
func (s Scan) Print(ctx context.Context, r inspect.Reader, out, notes io.Writer) (err error) {
	printed, begun := 0, false
	for err == nil && (!begun || s.After != "" && (s.Limit == 0 || printed < s.Limit)) {
		limit := inspect.MaxEntries
		if s.Limit > 0 {
			limit = min(limit, s.Limit-printed)
		}
		var page inspect.Page
		if page, err = r.Scan(ctx, s.After, limit); err != nil {
			break
		}
		if s.JSON {
			err = printJSONEntries(out, &page, begun, printed > 0)
		} else {
			err = PrintEntries(out, page.Entries, printed == 0)
		}
		r.Scope.Owner, s.After, printed, begun = page.Owner, page.Next, printed+len(page.Entries), true
	}
	if !begun {
		return err
	}
	var ending error
	switch {
	case s.JSON && s.After != "":
		_, ending = fmt.Fprintf(out, "\n], \"next\": %q}\n", s.After)
	case s.JSON:
		_, ending = fmt.Fprintln(out, "\n]}")
	case s.After != "":
		_, ending = fmt.Fprintln(notes, termtext.Linef("more entries may follow; continue with --after %s, or print all with --limit 0", s.After))
	case printed == 0:
		_, ending = fmt.Fprintln(notes, "no entries")
	}
	return cmp.Or(err, ending)
}

// printJSONEntries prints each entry on a line. It first opens the document unless that has begun.
func printJSONEntries(out io.Writer, page *inspect.Page, begun, comma bool) (err error) {
	w := bufio.NewWriter(out)
	encode := func(value any) []byte {
		text, bad := json.Marshal(value)
		err = cmp.Or(err, bad)
		return text
	}
	if !begun {
		fmt.Fprintf(w, `{"topology": %s, "owner": %s, "entries": [`, encode(page.Topology), encode(page.Owner))
	}
	for i := range page.Entries {
		if comma || i > 0 {
			fmt.Fprint(w, ",")
		}
		fmt.Fprintf(w, "\n  %s", encode(&page.Entries[i]))
	}
	return errors.Join(err, w.Flush())
}
