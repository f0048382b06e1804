// SPDX-License-Identifier: Apache-2.0

// This file is "gust state import --redis".

package statecmd

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/redisimport"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/relay"
)

// redisImport is one invocation of "gust state import --redis".
type redisImport struct {
	*stateImport
	address, passwordFile string
	tasks                 []string
	quiet                 time.Duration
}

// addRedisImport extends the command that imports an export.
func addRedisImport(cmd *cobra.Command, i *stateImport) {
	r := redisImport{stateImport: i}
	cmd.Use = "import TOPOLOGY [LOCATION]"
	cmd.Short += ", or copy it from Storm's Redis state"
	cmd.Long += `

With --redis in place of LOCATION, the state is copied from the Redis server or Redis Cluster in which
Storm's RedisKeyValueStateProvider has kept it. Kill the topology on Storm first. Redis is only read.
Its password comes from ` + redisimport.PasswordVariable + ` or from --redis-password-file.`
	cmd.Example += "\n  gust state import words --redis redis-host:6379\n  gust state import words --redis rediss://storm@redis-host/2 --tasks count=3-6"
	flags := cmd.Flags()
	flags.StringVar(&r.address, "redis", "", "HOST:PORT or redis[s]://[USER@]HOST[:PORT][/DATABASE] of Redis, or of any node of a Redis Cluster")
	flags.StringVar(&r.passwordFile, "redis-password-file", "", "file with the password of Redis (default $"+redisimport.PasswordVariable+")")
	flags.StringArrayVar(&r.tasks, "tasks", nil, "a component's task ids on Storm, as count=3-6, or count=none to leave it out (default all in Redis)")
	flags.DurationVar(&r.quiet, "quiet-for", redisimport.DefaultQuiet, "time for which the state in Redis must not change; set it above the checkpoint interval")
	fromExport := cmd.RunE
	cmd.Args = command.Usage(cobra.RangeArgs(1, 2))
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch redis := flags.Changed("redis"); {
		case redis == (len(args) == 2):
			return command.Usagef("name either a LOCATION with exports, or a Redis server with --redis")
		case redis && slices.ContainsFunc([]string{"export", "endpoint", "mb-per-sec", "sites"}, flags.Changed):
			return command.Usagef("--export, --endpoint, --mb-per-sec and --sites do not apply to --redis")
		case redis:
			i.scope.Topology = args[0]
			return r.run(cmd)
		case slices.ContainsFunc([]string{"redis-password-file", "tasks", "quiet-for"}, flags.Changed):
			return command.Usagef("--redis-password-file, --tasks and --quiet-for need --redis")
		}
		return fromExport(cmd, args)
	}
}

func (r *redisImport) parse() (o redisimport.Options, err error) {
	o = redisimport.Options{Scope: r.scope, Force: r.force, NoWait: r.noWait, Quiet: r.quiet, Tasks: map[string]redisimport.TaskIDs{}}
	if o.Server, err = redisimport.ParseServer(r.address); err != nil {
		return o, command.Usagef("--redis: %v", err)
	}
	for _, text := range r.tasks {
		at := strings.LastIndexByte(text, '=')
		if at < 1 {
			return o, command.Usagef("--tasks takes a component and its task ids, as in count=3-6")
		}
		if _, twice := o.Tasks[text[:at]]; twice {
			return o, command.Usagef("--tasks names the component %s twice; give all its task ids as one range, as in count=3-6", text[:at])
		}
		if o.Tasks[text[:at]], err = redisimport.ParseTaskIDs(text[at+1:]); err != nil {
			return o, command.Usagef("--tasks: %v", err)
		}
	}
	if o.Server.Password = os.Getenv(redisimport.PasswordVariable); r.passwordFile != "" {
		text, err := os.ReadFile(r.passwordFile)
		if err != nil {
			return o, fmt.Errorf("read the password of Redis: %w", err)
		}
		o.Server.Password = strings.TrimRight(strings.TrimPrefix(string(text), "\ufeff"), "\r\n")
	}
	return o, nil
}

func (r *redisImport) run(cmd *cobra.Command) error {
	o, err := r.parse()
	if err != nil {
		return err
	}
	conf, _, err := r.Load()
	if err != nil {
		return err
	}
	o.Shards = int32(conf.Int(config.GustStateShards, 0))
	return printable(withStateClient(conf, func(nimbus relay.Caller) error { return r.copy(cmd, nimbus, o) }))
}

func (r *redisImport) copy(cmd *cobra.Command, nimbus relay.Caller, o redisimport.Options) error {
	began := time.Now()
	report, stop := reportProgress(cmd.Context(), cmd.ErrOrStderr(), "importing", describeEntries)
	o.Progress = report.countEntries
	result, err := redisimport.Run(cmd.Context(), nimbus, o)
	if stop(); err != nil {
		return err
	}
	for _, name := range result.Skipped {
		report.warn(fmt.Sprintf("the state %q was not imported, because its name is not that of a task", name))
	}
	if result.Replicas == 0 && !r.noWait {
		report.warn("the states have no replicas, because no other supervisor can take them or gust.state.copies is 0")
	}
	seconds := time.Since(began).Seconds()
	if r.JSON {
		return termtext.PrintJSON(cmd.OutOrStdout(), struct {
			redisimport.Result
			Seconds float64 `json:"seconds"`
		}{result, seconds})
	}
	lines := termtext.Table("COMPONENT\tTASKS\tTASK IDS ON STORM\tENTRIES", result.Components, func(c *redisimport.Component) []string {
		return []string{c.Component, strconv.Itoa(int(c.Tasks)), fmt.Sprintf("%d-%d", c.TaskIDs.First, c.TaskIDs.Last), strconv.FormatUint(c.Entries, 10)}
	})
	return termtext.PrintLines(cmd.OutOrStdout(), append(lines,
		termtext.Linef("imported in %.1f s; the states continue when %s submits a topology named %s with these numbers of tasks", seconds, result.Owner, result.Topology)))
}
