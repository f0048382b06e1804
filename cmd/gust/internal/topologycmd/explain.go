// SPDX-License-Identifier: Apache-2.0

// This file is "gust explain": which component runs on which workers, and why.

package topologycmd

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcmd"
	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/discovery"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
	"github.com/gust-stream/gust/tuple"
)

// explained is one row of the answer.
type explained struct {
	Component string        `json:"component"`
	Engine    engine.Engine `json:"engine"`
	Kind      engine.Kind   `json:"kind"`
	Reason    string        `json:"reason"`
	Command   []string      `json:"command,omitempty"`
	// Stage is set for the components of a dataflow.
	Stage *explainedStage `json:"stage,omitempty"`
	// State is set for the Java components of a running topology.
	State *explainedState `json:"state,omitempty"`
	// FastPath is set for the same components.
	FastPath *explainedFastPath `json:"fast_path,omitempty"`
	// Recovery is set for the ackers of a running topology with several workers.
	Recovery *explainedRecovery `json:"recovery,omitempty"`
	// SilentMachine is set for the spouts and bolts of a running topology.
	SilentMachine *explainedSilence `json:"silent_machine,omitempty"`
	// Kafka is set for a Kafka spout that feeds kept state.
	Kafka *explainedKafka `json:"kafka,omitempty"`
	// Leaving has the component's streams that leave their site.
	Leaving []leavingStream `json:"leaving,omitempty"`
}

// NewExplain returns the command "explain".
func NewExplain() *cobra.Command {
	var s command.Settings
	var from source
	var fields fieldFlags
	cmd := &cobra.Command{
		Use:   "explain TOPOLOGY|FILE",
		Short: "Show which components run on Go workers and which on Java workers, and why",
		Long: `Shows the kind of worker that runs each component, and the reason. The argument is the name of a
running topology, or the YAML file or Go program of one that has not been submitted.

To override the choice, set gust.topology.worker.engine to auto, java or go, for the topology or for
one component.

For a running Java topology, it also lists the fields that gust could keep across a crash, with the
configuration that keeps them, and counts the others. This needs Java 17, Storm's libraries
and the right to download the topology's JAR. None of the topology's code runs. It says
whether the fast path is on, and why any workers run without it. For Kafka spouts that feed kept
state, it says what may count twice.

For a running topology with several workers, it says whether the tuples that are lost with a worker
fail early.

For a running topology, it says after how many seconds the workers of a silent machine are replaced,
and why.

For a topology in several sites, it lists the streams that leave each site.

For a dataflow, it shows each stage with its tasks and operators, and whether its results are exactly
once or at least once.`,
		Example: "  gust explain words\n  gust explain words.yaml --json\n  gust explain ./wordcount -c gust.topology.worker.engine=java",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if isPath(args[0]) {
				from.File = args[0]
				overrides, err := config.ParseOverrides(s.Options)
				if err != nil {
					return command.UsageError{Err: err}
				}
				d, err := from.read(cmd.Context(), overrides)
				if err != nil {
					return err
				}
				return explainFile(&s, cmd, d)
			}
			return s.Ask(cmd.Context(), func(n *leader.Nimbus) error { return explainRunning(&s, cmd, n, args[0], fields) })
		},
	}
	s.RegisterWithJSON(cmd)
	from.register(cmd)
	cmd.Flags().BoolVar(&fields.none, "no-fields", false, NoFieldsUsage)
	cmd.Flags().BoolVar(&fields.all, "all-fields", false, AllFieldsUsage)
	return cmd
}

// fieldFlags says which fields of Java components are listed.
type fieldFlags struct{ none, all bool }

// explainFile decides as Nimbus would with this machine's conf.
func explainFile(s *command.Settings, cmd *cobra.Command, d *submit.Topology) error {
	conf, sources, err := s.Load()
	if err != nil {
		return err
	}
	conf = config.Merge(conf, d.Conf)
	user, err := topology.Normalize(conf, d.Storm)
	if err != nil {
		return stormcli.Explain(err)
	}
	system, err := topology.System(conf, user)
	if err != nil {
		return stormcli.Explain(err)
	}
	plan, err := engine.Decide(engine.Input{Conf: conf, Topology: system, Homes: []string{sources.StormVersion}})
	if err != nil {
		return stormcli.Explain(err)
	}
	leaving, err := leavingPlanned(conf, user, system)
	if err != nil {
		return err
	}
	return printPlan(s, cmd.OutOrStdout(), plan, system, findings{leaving: leaving})
}

// explainRunning asks Nimbus for what it decided and gives the reasons for it.
func explainRunning(s *command.Settings, cmd *cobra.Command, nimbus *leader.Nimbus, name string, flags fieldFlags) error {
	ctx := cmd.Context()
	summary, err := nimbus.GetTopologySummaryByName(ctx, name)
	if err != nil {
		return err
	}
	defer stormcmd.SayUnscheduled(cmd.ErrOrStderr(), summary)
	id := summary.ID
	conf, err := stormcli.TopologyConf(ctx, nimbus, id)
	if err != nil {
		return err
	}
	system, err := nimbus.GetTopology(ctx, id)
	if err != nil {
		return err
	}
	in := engine.Input{Conf: conf, Topology: system}
	site, err := nimbus.GetClusterInfo(ctx)
	if err != nil {
		return err
	}
	for _, supervisor := range site.Supervisors {
		in.Homes = append(in.Homes, supervisor.Version)
	}
	if needsJar(system) {
		jar, err := downloadJar(ctx, nimbus, id)
		if err != nil {
			return err
		}
		in.Jar = jar
	}
	plan, err := engine.Decide(in)
	if err != nil {
		return err
	}
	decided := conf.Map(config.GustTopologyEngines)
	for component, choice := range plan.Components {
		runs := engine.Java
		if decided[component] == string(engine.Go) {
			runs = engine.Go
		}
		if choice.Engine != runs && choice.Engine != engine.Both {
			choice.Reason = fmt.Sprintf("Nimbus chose this at submission; this version of gust would choose %s: %s", choice.Engine, choice.Reason)
			choice.Engine = runs
			plan.Components[component] = choice
		}
	}
	var fields discovery.Report
	if !flags.none {
		if fields, err = discoverFields(s, cmd, nimbus, discovery.Input{ID: id, Conf: conf, Topology: system}); err != nil {
			return err
		}
	}
	flow, err := monitor.GetFlow.Ask(ctx, nimbus.NimbusClient, monitor.Query{ID: id})
	if err != nil && system.Spouts[topology.BorderID] != nil { // Storm's Nimbus lacks the call, and has no sites either.
		return err
	}
	found := findings{fields: fields, fast: fastPathOf(conf), kafka: kafkaSpoutsOf(ctx, nimbus, id, conf, system), leaving: leavingNow(&flow)}
	found.allFields = flags.all
	found.recovery = recoveryOf(conf, &flow, hasAckers(system))
	found.silence, _ = monitor.GetReplacement.Ask(ctx, nimbus.NimbusClient, monitor.Query{ID: id}) // Storm and older releases lack the call.
	return printPlan(s, cmd.OutOrStdout(), plan, system, found)
}

// findings is what the command says of a topology apart from its engines.
type findings struct {
	fields    discovery.Report
	allFields bool
	fast      *explainedFastPath
	kafka     map[string]*explainedKafka
	leaving   []leavingStream
	recovery  *explainedRecovery
	silence   monitor.Replacement
}

// needsJar says whether the reasons lie in the JAR.
func needsJar(t *storm.StormTopology) bool {
	inJava := func(o *storm.ComponentObject) bool {
		_, err := engine.ReadChild(o)
		return err == nil && o.SerializedJava != nil
	}
	for _, s := range t.Spouts {
		if inJava(s.SpoutObject) {
			return true
		}
	}
	for _, b := range t.Bolts {
		if inJava(b.BoltObject) {
			return true
		}
	}
	return false
}

// downloadJar reads a topology's JAR out of the blob store.
func downloadJar(ctx context.Context, nimbus *leader.Nimbus, id string) (*zip.Reader, error) {
	key := id + "-stormjar.jar"
	begin, err := nimbus.BeginBlobDownload(ctx, key)
	if err != nil {
		return nil, fmt.Errorf("download %s: %w", key, stormcli.Explain(err))
	}
	var data bytes.Buffer
	for {
		part, err := nimbus.DownloadBlobChunk(ctx, begin.Session)
		if err != nil {
			return nil, fmt.Errorf("download %s: %w", key, stormcli.Explain(err))
		}
		if len(part) == 0 {
			break
		}
		data.Write(part)
	}
	jar, err := zip.NewReader(bytes.NewReader(data.Bytes()), int64(data.Len()))
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, fmt.Errorf("%s: %w", key, err)
	}
	return jar, nil
}

// printPlan prints the user's components, then the system's. The text for a dataflow has its stages instead.
func printPlan(s *command.Settings, out io.Writer, plan engine.Plan, t *storm.StormTopology, found findings) error {
	stages, order := explainStages(t)
	if len(order) > 0 && !s.JSON {
		return errors.Join(printStages(out, stages, order, plan.Components[order[0]].Reason), printSilence(out, found.silence))
	}
	var rows []explained
	for _, id := range slices.SortedFunc(maps.Keys(plan.Components), func(a, b string) int {
		if sa, sb := strings.HasPrefix(a, "__"), strings.HasPrefix(b, "__"); sa != sb {
			if sb {
				return -1
			}
			return 1
		}
		return strings.Compare(a, b)
	}) {
		c := plan.Components[id]
		row := explained{Component: id, Engine: c.Engine, Kind: c.Kind, Reason: c.Reason, Stage: stages[id], Leaving: leavingFrom(found.leaving, id)}
		row.Kafka = found.kafka[id]
		row.SilentMachine = silenceOf(found.silence, id)
		if c.Child != nil {
			row.Command = c.Child.Command
		}
		if c.Engine == engine.Java {
			row.FastPath = found.fast
		}
		if id == tuple.AckerComponent {
			row.Recovery = found.recovery
		}
		if state := found.fields.Components[id]; state != nil {
			row.State = &explainedState{state, found.fields.Configuration}
		}
		rows = append(rows, row)
	}
	if s.JSON {
		return termtext.PrintJSON(out, rows)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "Component\tEngine\tWhy")
	for _, r := range rows {
		fmt.Fprintf(table, "%s\t%s\t%s\n", r.Component, r.Engine, withUserClass(r.Reason, t.Bolts[r.Component]))
	}
	return errors.Join(table.Flush(), printLeaving(out, found.leaving), printFastPath(out, rows), printRecovery(out, rows),
		printSilence(out, found.silence), printKafkaSpouts(out, rows), printFields(out, found.fields, found.allFields))
}

// isPath tells a file or directory from the name of a topology, which has no dot, and a slash only behind its site.
func isPath(text string) bool {
	if site, name, ok := strings.Cut(text, "/"); ok && name != "" && sites.CheckName(site) == nil {
		if _, err := os.Lstat(site); err != nil {
			text = name
		}
	}
	return strings.ContainsAny(text, "/\\.")
}
