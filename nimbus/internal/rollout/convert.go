// SPDX-License-Identifier: Apache-2.0

// Rescaling and renaming keyed states for a new version: the check in step 1, and the work in step 5. Package rescale does both.

package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/replication"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
)

// convertWithin is how long a conversion is repeated while something else interferes with it. The topology is paused for that time.
const convertWithin = time.Minute

// renamesOf returns the renames that the conf of next asks for. One that an earlier update has made already is left out, so that a
// deployment script can keep it.
func renamesOf(old, next *model.Code) (map[string]string, error) {
	renamed, err := update.ParseRenamed(next.Conf.Strings(config.GustUpdateRenamed))
	before, after := userComponents(old), userComponents(next)
	for _, from := range slices.Sorted(maps.Keys(renamed)) {
		switch to := renamed[from]; {
		case !slices.Contains(after, to) || slices.Contains(after, from):
			return nil, fmt.Errorf("to rename %q to %q, the new version must have only the latter", from, to)
		case slices.Contains(before, to) == slices.Contains(before, from):
			return nil, fmt.Errorf("to rename %q to %q, the running version must have only the former", from, to)
		case slices.Contains(before, to):
			delete(renamed, from)
		}
	}
	return renamed, err
}

// restoreNames returns the renames that lead from the running version back to target, and puts them into the conf of its code. That also
// gets the running version's hints about keys, which have served to rescale them in the other direction.
func restoreNames(v *model.Versions, target *model.Version, running, code *model.Code) map[string]string {
	renamed, entries := map[string]string{}, []any{}
	for _, id := range missingComponents(running, code) {
		name := id
		for i := len(v.List) - 1; v.List[i].Number > target.Number; i-- {
			for from, to := range v.List[i].Renamed {
				if to == name {
					name = from
					break
				}
			}
		}
		if slices.Contains(missingComponents(code, running), name) {
			renamed[id], entries = name, append(entries, id+"="+name)
		}
	}
	if code.Conf[config.GustUpdateRenamed] = entries; len(entries) == 0 {
		delete(code.Conf, config.GustUpdateRenamed)
	}
	delete(code.Conf, config.GustStateRegrouped) // Entries that have stayed on their tasks stay again, and those that have moved move back.
	for _, key := range []string{config.GustStateRegrouped, config.GustUpdateKeys, config.GustUpdateKeysIntegerBits} {
		if running.Conf[key] != nil {
			code.Conf[key] = running.Conf[key]
		} else if target.Restores > 0 { // It got them in this way, perhaps from a version whose conversion they made fail.
			delete(code.Conf, key)
		}
	}
	return renamed
}

// conversionOf returns the options that fit the states to the topology t, which is the version x.
func conversionOf(t *model.Topology, x *model.Version) rescale.Options {
	conf := t.Code.Conf
	target := &rescale.Target{
		Tasks: map[string]int32{}, Renamed: map[string]string{}, Node: func(def stateapi.Definition) string { return string(t.NodeOfState(&def)) },
		Restores: x.Restores > 0, Routings: map[string]routing.Inputs{}, Unmoved: conf.Strings(config.GustStateRegrouped), Counts: map[string]int32{},
		Unused: func(state string) bool { return replication.IsUnused(t, state) }, Rehashed: x.Rehashed,
	}
	for component := range t.FirstTask {
		target.Routings[component] = t.Code.Routings[component].Inputs
		target.Counts[component] = t.TaskCount(component)
		target.Tasks[component] = t.TaskCount(component)
		if conf.String(config.GustStateOnChange, "") == "drop" {
			target.Tasks[component] = 0
		}
	}
	o := rescale.Options{
		Scope: relay.Scope{Topology: t.Name(), Owner: t.StateOwner()}, Target: target, Keys: conf.String(config.GustUpdateKeys, ""),
		IntegerBits: int32(conf.Int(config.GustUpdateKeysIntegerBits, 0)), TrustKeys: conf.Bool(config.GustUpdateKeysTrusted, false) || x.Restores > 0,
	}
	maps.Copy(target.Renamed, x.Renamed)
	return o
}

// dueChanges returns what has to be done to the states as they are now, for the version x.
func (c *Controller) dueChanges(ctx context.Context, o rescale.Options, x *model.Version) ([]rescale.Component, error) {
	listing, err := relay.List().Ask(ctx, c.States, o.Scope, "", struct{}{})
	if err != nil {
		return nil, err
	}
	if x.Kind == update.Reverted || x.Recovers != "" {
		o.Target.OmitUndone(listing.States)
	}
	return o.Target.Changes(listing.States)
}

// noteConversion refuses options that are invalid. Otherwise it notes in the proposed version what will be done to the states, and returns
// the changes that remain to be checked.
func (c *Controller) noteConversion(ctx context.Context, p *proposal, o rescale.Options) ([]rescale.Component, error) {
	t := p.running
	next := p.next
	x := p.version
	stateful := c.Replication.StatefulComponents()
	switch {
	case o.Keys != "" && !slices.Contains(rescale.KeyFormats(), o.Keys):
		return nil, fmt.Errorf("%s must be one of %v", config.GustUpdateKeys, rescale.KeyFormats())
	case o.IntegerBits != 0 && o.IntegerBits != 32 && o.IntegerBits != 64:
		return nil, fmt.Errorf("%s must be 32 or 64", config.GustUpdateKeysIntegerBits)
	}
	// A component may open its first state between now and the switch.
	x.Converts = x.Converts || len(x.Renamed)+len(x.Rehashed) > 0 || t.Held || slices.ContainsFunc(userComponents(next.Code), func(id string) bool {
		before := t.TaskCount(id)
		differs := before != next.TaskCount(id) || regroupOf(t, next, id, id) != ""
		mayHaveState := before > 0 || stateful == nil || stateful(t, id)
		return differs && mayHaveState
	})
	if !x.Converts || x.Kind == update.Reverted || x.Recovers != "" {
		return nil, nil
	}
	changes, err := c.dueChanges(ctx, o, x)
	if err != nil || len(changes) == 0 {
		return nil, err
	}
	for _, change := range slices.Backward(changes) {
		x.Changes = slices.Insert(x.Changes, 0, fmt.Sprintf("%.*s", maxChangeBytes, describeChange(change)))
	}
	x.Changes = x.Changes[:min(len(x.Changes), 2*maxChanges)]
	return changes, nil
}

// regroupOf describes a change of a bolt's grouping for which its entries must move, or returns "". renamed is the bolt's name in next.
func regroupOf(t, next *model.Topology, id, renamed string) string {
	change := routing.Compare(t.Code.Routings[id].Inputs, next.Code.Routings[renamed].Inputs)
	if change == nil || t.TaskCount(id) == 1 || slices.Contains(next.Code.Conf.Strings(config.GustStateRegrouped), renamed) {
		return ""
	}
	return change.String()
}

func describeChange(c rescale.Component) string {
	text := "keyed state of " + c.Component + ":"
	if c.Renamed != "" {
		text += " renamed to " + c.Renamed
	}
	if c.Regrouped != "" {
		text += " moved to the tasks of its new grouping"
	}
	if c.Rehashed {
		text += " moved to the tasks of a hash that is the same in every JVM"
	}
	if c.From != c.To {
		text += fmt.Sprintf(" divided from %d among %d tasks", c.From, c.To)
	}
	return text
}

// convertIfDue is convert for the home of a topology, whose history says whether there is anything to convert.
func (d *driver) convertIfDue(ctx context.Context, t *model.Topology, x *model.Version, options conversionFunc) (waiting, failure string, err error) {
	if !x.Converts || !t.Readable() {
		return "", "", nil
	}
	failure, err = d.convert(ctx, t, x, options, func(progress string) { d.report(t.Name(), t.ID, progress) })
	return "", failure, err
}

// conversionFunc is conversionOf for one kind of job.
type conversionFunc func(c *Controller, t *model.Topology, x *model.Version) rescale.Options

// convert fits the states to the held topology t. failure is why that cannot be done, and err why it should be tried again.
func (d *driver) convert(ctx context.Context, t *model.Topology, x *model.Version, options conversionFunc, report func(progress string)) (
	failure string, err error,
) {
	o := options(d.Controller, t, x)
	o.Progress = func(done, total uint64) {
		report(fmt.Sprintf("converting its keyed state: %d of %d entries", done, total))
	}
	o.Waiting = func(why error) { report(fmt.Sprintf("converting its keyed state: %.500s", why)) }
	states := heldStates{d.Controller, t.ID, d.Model.Term()}
	var changes []rescale.Component
	err = movePrior(ctx, states, t, x, o)
	patient := extension.CodeOf(err) == extension.Unavailable
	if err == nil {
		changes, err = d.dueChanges(ctx, o, x)
	}
	if err == nil && len(changes) > 0 {
		o.Progress(0, 0)
		_, err = rescale.Run(ctx, states, o)
		patient = extension.CodeOf(err) == extension.Unavailable
	}
	if err == nil || ctx.Err() != nil || !d.Leader.Ready() || !states.current() {
		return "", err
	}
	code := extension.CodeOf(err)
	// With NotFound, an operator has just given up the last state, so that there is nothing left to convert.
	passes := code == extension.Unavailable || code == extension.Conflict || code == extension.NotFound || errors.Is(err, cluster.ErrOutcomeUnknown)
	lastResort := x.Kind == update.Reverted // No version would follow it.
	if passes && (lastResort || !patient && d.lasted("conversion", true) < convertWithin) {
		return "", err
	}
	return fmt.Sprintf("%.1000s", err), nil
}

// heldStates gives access to the keyed states for as long as one version is held under one leadership. A conversion may wait for long, and
// must not go on for a version that has been killed or replaced meanwhile.
type heldStates struct {
	c    *Controller
	id   string
	term int64
}

func (h heldStates) current() bool {
	t := h.c.Model.ByID(h.id)
	return t != nil && t.Held && h.c.Leader.Ready() && h.c.Model.Term() == h.term
}

// Call implements relay.Caller. It always lets a cut or a load be ended.
func (h heldStates) Call(ctx context.Context, r *relay.Request) (*relay.Answer, error) {
	if !h.current() && r.Op != relay.End().Name && r.Op != relay.AbortLoad().Name {
		return nil, extension.WithCode(extension.Conflict, errChanged)
	}
	return h.c.States.Call(ctx, r)
}
