// SPDX-License-Identifier: Apache-2.0

// The check that a new build of a dataflow can continue from the checkpoint of an earlier one.
//
// The dataflow's workers make the same check on the states themselves, and halt if it fails. This one is only earlier, so it accepts
// whatever it cannot tell from the supervisors' inventories.

package replication

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/topology"
)

// upgrade is a submitted dataflow together with what earlier builds of it have left.
type upgrade struct {
	name    string
	stages  []topology.Stage
	removed []string
	// replaces is true in an update, which rescales the states.
	replaces bool
	// running has the stages of the version that an update replaces.
	running []topology.Stage
	// sites has the site of each stage, and resumable is the value of topology.ResumableKey.
	sites     map[string]string
	resumable bool
	// saved holds the most recently opened inventory line of each component that has a state.
	saved map[string]statestore.StateComponent
}

// newUpgrade picks the dataflow's own lines from known. It leaves out those of components without records, because the inventory of a
// supervisor that is down still lists the states that have been removed since.
func newUpgrade(conf config.Conf, stages []topology.Stage, known []statestore.StateComponent, records map[stateapi.Name]bool) upgrade {
	u := upgrade{
		name: conf.String(config.TopologyName, ""), stages: stages, removed: conf.Strings(topology.RemovedKey),
		saved: map[string]statestore.StateComponent{}, resumable: conf.Bool(topology.ResumableKey, false),
	}
	owner := conf.String(config.TopologySubmitterUser, "")
	for _, line := range known {
		if line.Topology != u.name || line.Owner != owner || !records[stateapi.Name{Topology: u.name, Owner: owner, Component: line.Component}] {
			continue
		}
		if newest, seen := u.saved[line.Component]; !seen || line.Opened > newest.Opened {
			u.saved[line.Component] = line
		}
	}
	return u
}

// check returns why the dataflow cannot continue from the saved states, if it can tell.
func (u upgrade) check() error {
	refuse := func(format string, args ...any) error {
		return apierr.Invalid("Dataflow %s cannot continue from its last checkpoint: "+format+". The build that took it can still continue. "+
			"To start again without any state, submit under another name, or run: gust state rm %s --all-machines",
			slices.Concat([]any{u.name}, args, []any{termtext.ShellWord(u.name)})...)
	}
	var checkpointed, mirrored bool
	for _, s := range u.stages {
		line, found := u.saved[s.Component]
		switch problem := u.typeProblem(line.Label, s); {
		case !found:
		case line.Tasks != s.Tasks && !u.replaces:
			return refuse("operator %q had %d tasks and now has %d. To change their number, first run: gust state rescale %s --program NEW-BUILD",
				s.Name, line.Tasks, s.Tasks, termtext.ShellWord(u.name))
		case problem != "":
			return refuse("the state of operator %q %s", s.Name, problem)
		case s.Replica > 0:
			mirrored = true
		case line.Label != "":
			checkpointed = true
		}
	}
	for _, component := range slices.Sorted(maps.Keys(u.saved)) {
		stage, _, _ := strings.Cut(component, "@")
		kept := slices.ContainsFunc(u.stages, func(s topology.Stage) bool { return s.Name == stage })
		if u.saved[component].Label != "" && !kept && !slices.Contains(u.removed, stage) && !u.readsAbsentSite(stage) {
			if u.replaces {
				return apierr.Invalid("the operator %q has state and is missing from this build; keep its name, or add --rename %[1]q=NEW or --remove %[1]q", stage)
			}
			return refuse("operator %q has state and is missing from this build; keep its name, or declare that it was removed", stage)
		}
	}
	if checkpointed && !mirrored && topology.DataflowReplicas(u.stages) > 1 {
		return refuse("it ran with one replica, so the second would start without state and write other results")
	}
	return nil
}

// readsAbsentSite reports whether a stage that the build lacks may be the inbox for a site that has left the job. Only the workers know
// whether an earlier build has removed it already.
func (u upgrade) readsAbsentSite(stage string) bool {
	label := u.saved[stage].Label
	return topology.ReadsAbsentSite(stage, u.sites) && (label == "" || topology.IsInboxLabel(label))
}

// typeProblem prefers the running build's description of a state, once that build has stored the state with its own type.
func (u upgrade) typeProblem(label string, s topology.Stage) string {
	for _, was := range u.running {
		if was.Component == s.Component && was.StateLabel == label {
			return model.ReplacementProblem(was, s)
		}
	}
	return model.StateTypeProblem(label, s)
}

// drops returns the value of gust.state.drop that discards the states of the removed stages.
func (u upgrade) drops() (entries []any) {
	for _, stage := range u.removed {
		if slices.ContainsFunc(u.stages, func(s topology.Stage) bool { return s.Name == stage }) || u.resumable && u.readsAbsentSite(stage) {
			continue
		}
		for replica := range topology.MaxDataflowReplicas {
			entries = append(entries, stateapi.DropEntry(topology.StageComponent(stage, replica), 0))
		}
	}
	return entries
}

// checkUpgrade refuses a dataflow that cannot continue from the known states. Otherwise it notes in conf which of them are dropped.
func (rc *Controller) checkUpgrade(ctx context.Context, c *model.Code, known []statestore.StateComponent, replaces bool) error {
	conf := c.Conf
	stages := topology.StagesOf(c.User)
	u := newUpgrade(conf, stages, known, rc.currentSnapshot().components)
	u.replaces = replaces
	u.sites = topology.StageSetting(c.User, topology.SiteKey)
	if t := rc.Model.ByName(u.name); replaces && t != nil && t.Readable() {
		u.running = topology.StagesOf(t.Code.User)
	}
	if err := u.check(); err != nil {
		return err
	}
	if drops := u.drops(); drops != nil {
		conf[config.GustStateDrop] = drops
	}
	return rc.identify(ctx, conf, stages)
}

// identify notes in conf what a dataflow's sinks need to distinguish their own checkpoint from a restored or a copied one. The replication
// key serves as the cluster's identity, because two clusters can have the same host names.
func (rc *Controller) identify(ctx context.Context, conf config.Conf, stages []topology.Stage) error {
	key, err := rc.States.Key(ctx)
	if err != nil {
		return fmt.Errorf("identify the dataflow: %w", err)
	}
	name := stateapi.Name{Topology: conf.String(config.TopologyName, ""), Owner: conf.String(config.TopologySubmitterUser, "")}
	digest := func(load string) string {
		sum := sha256.Sum256(fmt.Appendf(nil, "dataflow %x %q %q %q", key, name.Topology, name.Owner, load))
		return hex.EncodeToString(sum[:8])
	}
	if conf[topology.IdentityKey], conf[topology.LoadKey] = "", ""; key != nil {
		conf[topology.IdentityKey] = digest("")
	}
	for _, s := range stages {
		name.Component = s.Component
		record, err := rc.States.Record(ctx, name)
		if err != nil {
			return fmt.Errorf("identify the dataflow: %w", err)
		}
		if record.Config.Load != "" {
			conf[topology.LoadKey] = digest(record.Config.Load)
			break
		}
	}
	return nil
}
