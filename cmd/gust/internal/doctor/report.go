// SPDX-License-Identifier: Apache-2.0

// This file defines findings and prints them.

package doctor

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/gust-stream/gust/internal/state/discovery"
)

// Verdict is the result of one check.
type Verdict string

// The verdicts.
const (
	Works     Verdict = "works"
	Differs   Verdict = "differs" // gust runs, but not as Storm does or not as well as it could
	Blocks    Verdict = "blocks"  // a daemon or topology does not start until something is changed
	Unchecked Verdict = "unchecked"
	Warning   Verdict = "warning" // gust does what Storm does, and that is not safe
)

// Area says what kind of thing a finding is about.
type Area string

// The areas.
const (
	Keys       Area = "key"
	Local      Area = "local"
	Security   Area = "security"
	Cluster    Area = "cluster"
	Machines   Area = "machine"
	Topologies Area = "topology"
	Fields     Area = "fields"
)

// Finding is the verdict on one key, topology, machine or resource.
type Finding struct {
	Area    Area    `json:"area"`
	Subject string  `json:"subject"`
	Verdict Verdict `json:"verdict"`
	Detail  string  `json:"detail,omitempty"`
	Action  string  `json:"action,omitempty"`
}

// note adds a remark to a finding, which keeps the worse verdict.
func (f *Finding) note(verdict Verdict, detail, action string) {
	order := []Verdict{Works, Unchecked, Warning, Differs, Blocks}
	if slices.Index(order, verdict) > slices.Index(order, f.Verdict) {
		f.Verdict = verdict
	}
	f.Detail = strings.Trim(f.Detail+"\n"+detail, "\n")
	if !strings.Contains(f.Action, action) {
		f.Action = strings.TrimSpace(f.Action + " " + action)
	}
}

// Report is the result of an examination.
type Report struct {
	// Verdict is the worst of Works, Differs and Blocks among the findings.
	Verdict  Verdict         `json:"verdict"`
	Counts   map[Verdict]int `json:"counts"`
	Findings []Finding       `json:"findings"`
	// State has the data behind the findings in the area Fields, by the topologies' names.
	State map[string]discovery.Report `json:"state,omitempty"`
}

// NewReport sums findings up.
func NewReport(findings []Finding) Report {
	r := Report{Verdict: Works, Counts: map[Verdict]int{Works: 0, Differs: 0, Blocks: 0, Unchecked: 0}, Findings: findings}
	for _, f := range findings {
		r.Counts[f.Verdict]++
	}
	for _, verdict := range []Verdict{Differs, Blocks} {
		if r.Counts[verdict] > 0 {
			r.Verdict = verdict
		}
	}
	return r
}

// Print writes the report for people.
func (r Report) Print(out io.Writer) error {
	var page strings.Builder
	const indent = "\n             "
	for _, section := range []struct {
		area  Area
		title string
	}{
		{Keys, "Configuration"},
		{Local, "This machine"},
		{Security, "Security"},
		{Cluster, "Cluster"},
		{Machines, "Machines of the cluster"},
		{Topologies, "Topologies"},
		{Fields, "State in fields"},
	} {
		title := section.title + "\n"
		for _, f := range r.Findings {
			if f.Area != section.area {
				continue
			}
			fmt.Fprintf(&page, "%s  %-9s  %s", title, f.Verdict, printable(f.Subject))
			title = ""
			separator := ": "
			if f.Area == Fields {
				separator = ":" + indent
			}
			for line := range strings.Lines(f.Detail) {
				page.WriteString(separator + printable(strings.TrimSuffix(line, "\n")))
				separator = indent
			}
			if f.Action != "" {
				page.WriteString(indent + "To do: " + printable(f.Action))
			}
			page.WriteString("\n")
		}
		if title == "" {
			page.WriteString("\n")
		}
	}
	var warnings string
	if n := r.Counts[Warning]; n > 0 {
		warnings = fmt.Sprintf(", warning %d", n)
	}
	fmt.Fprintf(&page, "Result: %s (works %d, differs %d, blocks %d, unchecked %d%s)\n",
		r.Verdict, r.Counts[Works], r.Counts[Differs], r.Counts[Blocks], r.Counts[Unchecked], warnings)
	_, err := io.WriteString(out, page.String())
	return err
}

// printable keeps the names that a cluster reports from controlling the terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, text)
}
