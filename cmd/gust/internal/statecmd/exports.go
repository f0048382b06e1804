// SPDX-License-Identifier: Apache-2.0

// This file is "gust state exports".

package statecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/backup"
)

func newStateExports() *cobra.Command {
	var f locationFlags
	var verify, asJSON bool
	cmd := &cobra.Command{
		Use:   "exports LOCATION [ID]",
		Short: "List and verify exports of keyed state",
		Long: `Lists the exports in LOCATION from the oldest to the newest, and checks that their files exist. With
--verify, it also reads all their data and checks it as an import would. It exits with status 1 if
an export cannot be imported. It needs no cluster.

` + locationHelp,
		Example: "  gust state exports /backups/words\n  gust state exports s3://backups/words --verify --json",
		Args:    command.Usage(cobra.RangeArgs(1, 2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			store, err := f.open(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			catalog, err := backup.ReadCatalog(cmd.Context(), store)
			if err != nil {
				return err
			}
			entries := slices.DeleteFunc(slices.Clone(catalog.Exports), func(e backup.Entry) bool { return len(args) == 2 && e.ID != args[1] })
			if len(entries) == 0 && (verify || len(args) == 2) {
				return fmt.Errorf("%s has no such export", store)
			}
			summaries, faulty := []backup.Summary{}, 0
			for _, e := range entries {
				s, err := backup.Summary{ID: e.ID}, e.Err
				if err == nil {
					s, err = e.Manifest.Summary(), catalog.CheckParts(e.Manifest)
				}
				if err == nil && verify {
					report, stop := reportTransfer(cmd.Context(), cmd.ErrOrStderr(), "verifying "+e.ID)
					err = backup.Verify(cmd.Context(), store, e.Manifest, f.transfer(report))
					stop()
				}
				if err := context.Cause(cmd.Context()); err != nil {
					return err
				}
				if err != nil {
					s.Problem = err.Error()
					faulty++
				}
				summaries = append(summaries, s)
			}
			if asJSON {
				err = termtext.PrintJSON(cmd.OutOrStdout(), summaries)
			} else {
				err = termtext.PrintLines(cmd.OutOrStdout(), exportLines(summaries, verify))
			}
			if err == nil && faulty > 0 {
				err = fmt.Errorf("%s cannot be imported", termtext.Plural(faulty, "export"))
			}
			return err
		},
	}
	f.register(cmd)
	cmd.Flags().BoolVar(&verify, "verify", false, "read and check all data")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

func exportLines(summaries []backup.Summary, verified bool) []string {
	if len(summaries) == 0 {
		return []string{"there are no exports"}
	}
	good := "complete"
	if verified {
		good = "verified"
	}
	return termtext.Table("ID\tTOPOLOGY\tOWNER\tSITE\tCHECKPOINT\tSTATES\tENTRIES\tSIZE\tADDED\tSTATUS", summaries, func(s *backup.Summary) []string {
		checkpoint := "-"
		if s.Checkpoint != nil {
			checkpoint = strconv.FormatInt(*s.Checkpoint, 10)
		}
		return []string{
			s.ID, cmp.Or(s.Topology, "-"), cmp.Or(s.Owner, "-"), cmp.Or(strings.Join(s.Sites, ","), s.Site, "-"), checkpoint, strconv.Itoa(s.States),
			strconv.FormatUint(s.Entries, 10), termtext.Bytes(uint64(s.Bytes)), termtext.Bytes(uint64(s.Added)), cmp.Or(s.Problem, good),
		}
	})
}
