// SPDX-License-Identifier: Apache-2.0

// This file is "gust state export".

package statecmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/backup"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/state/s3"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
)

// locationHelp explains the argument LOCATION.
const locationHelp = `LOCATION is a directory on this machine, or s3://BUCKET/PREFIX. Credentials for S3 come from
AWS's environment variables, an AWS profile or the machine's role, and are not sent to the
cluster.`

// maxTransferRate limits --mb-per-sec, so that it fits an int in bytes.
const maxTransferRate = 1 << 20

// locationFlags are the flags of the commands that use a location with exports.
type locationFlags struct {
	s3   s3.Options
	rate int
}

func (f *locationFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.s3.Endpoint, "endpoint", "", "URL of an S3-compatible server (default $AWS_ENDPOINT_URL, else that of the AWS profile, else Amazon S3)")
	cmd.Flags().IntVar(&f.rate, "mb-per-sec", 0, "limit on the rate of the transfer, in MB a second (default no limit)")
}

func (f *locationFlags) open(ctx context.Context, location string) (backup.Store, error) {
	if f.rate < 0 || f.rate > maxTransferRate {
		return nil, command.Usagef("--mb-per-sec must be between 0 and %d", maxTransferRate)
	}
	return backup.Open(ctx, location, f.s3)
}

func (f *locationFlags) transfer(r *transferReport) backup.Options {
	return backup.Options{BytesPerSecond: f.rate << 20, Progress: &r.Progress, Warn: r.warn}
}

// stateExport is one invocation of "gust state export".
type stateExport struct {
	command.Settings
	locationFlags
	scope    relay.Scope
	location string
	full     bool
	keep     int
	every    time.Duration
	sites    []string
}

func newStateExport() *cobra.Command {
	var e stateExport
	cmd := &cobra.Command{
		Use:   "export TOPOLOGY LOCATION",
		Short: "Copy a topology's keyed state to a directory or to S3",
		Long: `Writes a consistent copy of all keyed states of a topology, which may be running or killed. If the
topology has checkpoints, all tasks are exported at the same one. If LOCATION has an earlier export
of the topology, only the changes are written.

In the home of a dataflow that runs in several sites, it exports all of them as of one moment.

` + locationHelp + `

With --every, the command keeps running and exports at that interval. It reports a failed export
and continues.`,
		Example: "  gust state export words /backups/words\n  gust state export words s3://backups/words --every 1h --keep 48\n" +
			"  gust state export words s3://backups/words --endpoint https://s3.example.org:9000 --json",
		Args: command.Usage(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch flags := cmd.Flags(); {
			case flags.Changed("keep") && e.keep < 1:
				return command.Usagef("--keep must be at least 1")
			case flags.Changed("every") && e.every < time.Second:
				return command.Usagef("--every must be at least 1s")
			}
			e.scope.Topology, e.location = args[0], args[1]
			var err error
			if e.sites, err = chosenSites(cmd, e.sites); err != nil {
				return err
			}
			if _, err := e.open(cmd.Context(), e.location); err != nil {
				return err
			}
			conf, _, err := e.Load()
			if err != nil {
				return err
			}
			if e.every == 0 {
				return e.once(cmd.Context(), cmd, conf)
			}
			return e.repeat(cmd, conf)
		},
	}
	e.RegisterWithJSON(cmd)
	e.register(cmd)
	cmd.Flags().StringVar(&e.scope.Owner, "owner", "", "owner of the states (default that of the running topology, else you)")
	cmd.Flags().StringVar(&e.s3.Encryption, "sse", "", "server-side encryption in S3: AES256, aws:kms or aws:kms:dsse (default the bucket's)")
	cmd.Flags().StringVar(&e.s3.KMSKey, "sse-kms-key-id", "", "id or ARN of the KMS key for --sse")
	cmd.Flags().BoolVar(&e.full, "full", false, "write all data, and use none of earlier exports")
	cmd.Flags().IntVar(&e.keep, "keep", 0, "number of this topology's exports to keep in LOCATION (default all)")
	cmd.Flags().DurationVar(&e.every, "every", 0, "export repeatedly at this interval, such as 15m")
	cmd.Flags().StringSliceVar(&e.sites, "sites", nil, "sites of a dataflow to export, separated by commas (default all)")
	return cmd
}

// chosenSites checks the value of --sites, and returns it sorted and without duplicates.
func chosenSites(cmd *cobra.Command, names []string) ([]string, error) {
	if cmd.Flags().Changed("sites") && (len(names) == 0 || slices.Contains(names, "")) {
		return nil, command.Usagef("--sites needs the names of sites, such as eu,us")
	}
	return slices.Compact(slices.Sorted(slices.Values(names))), nil
}

// repeat exports until the command is stopped. It gives up only if Nimbus refuses the first request for good.
func (e *stateExport) repeat(cmd *cobra.Command, conf config.Conf) error {
	ctx := cmd.Context()
	for first := true; ctx.Err() == nil; first = false {
		began := time.Now()
		err := e.once(ctx, cmd, conf)
		if code := extension.CodeOf(err); first && (code == extension.Denied || code == extension.Invalid) {
			return err
		}
		if err != nil && ctx.Err() == nil {
			fmt.Fprintln(cmd.ErrOrStderr(), termtext.Linef("%s %v", began.Format(time.DateTime), err))
			if e.JSON {
				if err := json.NewEncoder(cmd.OutOrStdout()).Encode(map[string]any{"time": began.UTC(), "error": err.Error()}); err != nil {
					return err
				}
			}
		}
		_ = clock.Wait(ctx, e.every-time.Since(began)%e.every) // the loop checks ctx
	}
	return nil
}

// once makes one export. It reads the credentials again, because temporary ones may have been renewed.
func (e *stateExport) once(ctx context.Context, cmd *cobra.Command, conf config.Conf) error {
	store, err := e.open(cmd.Context(), e.location)
	if err != nil {
		return err
	}
	return withStateClient(conf, func(nimbus relay.Caller) error { return e.write(ctx, cmd, nimbus, store) })
}

func (e *stateExport) write(ctx context.Context, cmd *cobra.Command, nimbus relay.Caller, store backup.Store) error {
	began := time.Now()
	report, stop := reportTransfer(ctx, cmd.ErrOrStderr(), "exporting")
	result, err := backup.Export(ctx, nimbus, e.scope, store, backup.ExportOptions{Options: e.transfer(report), Full: e.full, Keep: e.keep, Sites: e.sites})
	stop()
	if result.ID == "" {
		return fmt.Errorf("nothing was exported: %w", err)
	}
	return errors.Join(err, e.print(cmd.OutOrStdout(), result, time.Since(began)))
}

func (e *stateExport) print(out io.Writer, result backup.Exported, took time.Duration) error {
	timed := struct {
		backup.Exported
		Seconds float64 `json:"seconds"`
	}{result, took.Seconds()}
	switch {
	case e.JSON && e.every > 0: // one line for each export
		return json.NewEncoder(out).Encode(timed)
	case e.JSON:
		return termtext.PrintJSON(out, timed)
	}
	line := termtext.Linef("exported %s as %s in %.1f s, and wrote %s", describeExport(result.Summary), result.ID, took.Seconds(),
		termtext.Bytes(uint64(result.Added)))
	if len(result.Pruned) > 0 {
		line += "; deleted " + termtext.Plural(len(result.Pruned), "older export")
	}
	return termtext.PrintLines(out, []string{line})
}

// describeExport says what an export holds.
func describeExport(s backup.Summary) string {
	text := fmt.Sprintf("%s of %s (%s)", termtext.Plural(s.States, "state"), s.Topology, termtext.Bytes(uint64(s.Bytes)))
	if s.Sites != nil {
		text += " in " + strings.Join(s.Sites, ", ")
	}
	if s.Checkpoint != nil {
		text += fmt.Sprintf(" at checkpoint %d", *s.Checkpoint)
	}
	return text
}
