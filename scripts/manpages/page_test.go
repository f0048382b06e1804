// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestPageOfACobraCommand(t *testing.T) {
	t.Parallel()
	run := func(*cobra.Command, []string) {}
	cmd := &cobra.Command{Use: "gust", Long: "Reads files, such as\n.profile and C:\\x.", Example: "  gust --to 'a b'", Run: run}
	cmd.AddGroup(&cobra.Group{ID: "daemons", Title: "Daemons:"})
	cmd.AddCommand(&cobra.Command{Use: "nimbus", Short: "Run Nimbus", GroupID: "daemons", Run: run})
	cmd.Flags().StringP("to", "t", "", "where it goes,\nin two lines")
	var text strings.Builder
	cmd.SetOut(&text)
	cmd.SetArgs([]string{"help"})
	if err := cmd.Execute(); err != nil {
		t.Fatal(err)
	}
	h, err := parseHelp(text.String())
	if err != nil {
		t.Fatal(err)
	}
	page := h.roff([]string{"gust"}, "", "1.0")
	for _, want := range []string{
		".SH NAME\ngust \\- Reads files\n",
		"such as\n\\&.profile and C:\\ex.\n",
		".TP\n\\fBnimbus\\fR\nRun Nimbus\n",
		"\\fB\\-t, \\-\\-to string\\fR\nwhere it goes, in two lines\n",
		".nf\ngust \\-\\-to \\(aqa b\\(aq\n.fi\n",
		".SH SEE ALSO\ngust\\-nimbus(1), gust\\-completion(1)\n",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}
