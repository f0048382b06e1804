// SPDX-License-Identifier: Apache-2.0

// The part of step 1 that compares the kept fields of Java bolts with a new build. Package fieldfit decides what fits.

package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// namedMisfits is how many fields a refusal explains.
const namedMisfits = 5

// isFieldOf reports whether an entry of gust.update.removed has the form BOLT/FIELD for a bolt whose fields are kept.
func isFieldOf(code *model.Code, entry string) bool {
	bolt := entry[:max(strings.LastIndexByte(entry, '/'), 0)]
	settings, _ := fieldstate.Parse(code.Conf[config.GustStateFields]) // The choice of engines refuses a malformed value.
	return code.User.Bolts[bolt] != nil && settings.Covers(bolt)
}

// checkFields refuses a submission that could not restore a kept field, unless the order lets it drop that. It records those that
// its workers may drop in the submission's conf.
func (c *Controller) checkFields(ctx context.Context, p *proposal, stateful statefulFunc) error {
	next := p.next.Code
	if next.Conf[config.GustStateFields] == nil {
		return nil
	}
	fields, unread := c.compareFields(ctx, p.running, p.history, p.submission, p.version.Renamed)
	if unread != nil {
		p.warnings = append(p.warnings, fmt.Sprintf("not all kept fields were compared with the new build (%.300s); its workers check them as they start", unread))
	}
	dropsAll := next.Conf.String(config.GustStateOnChange, "") == "drop"
	if !dropsAll {
		warnings, err := checkMisfits(p.running, next, p.version, p.order, fields)
		if err != nil {
			return err
		}
		p.warnings = append(p.warnings, warnings...)
	}
	p.noteEmptyFields(fields, dropsAll)
	p.noteUncheckedLambdas(fields)
	p.noteUnfit(fields)
	if unread == nil && p.kind == update.Updated {
		p.rereadForEmptied(fields, dropsAll, stateful)
	}
	return nil
}

// noteUncheckedLambdas warns of the stored lambdas that nobody can compare with the new build.
func (p *proposal) noteUncheckedLambdas(fields comparison) {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if fields[name].mayMistakeLambdas {
			p.warn(fmt.Sprintf("the kept fields of %.200q hold lambdas that an earlier release has stored by their numbers; they come back as other "+
				"lambdas if the new JAR has added, removed or reordered lambdas in their classes, or comes from another compiler", name))
		}
	}
}

// noteUnfit notes the bolts of which the workers will delete kept fields.
func (p *proposal) noteUnfit(fields comparison) {
	misfits := slices.Collect(maps.Keys(fields.misfits()))
	for _, id := range userComponents(p.running.Code) {
		name := cmp.Or(p.version.Renamed[id], id)
		if slices.ContainsFunc(misfits, func(field string) bool { return field[:strings.LastIndexByte(field, '/')] == name }) {
			p.unfit = append(p.unfit, id)
		}
	}
}

// checkMisfits is the part of checkFields that applies without gust.state.on.change: drop. It returns warnings.
func checkMisfits(t *model.Topology, next *model.Code, x *model.Version, o order, fields comparison) ([]string, error) {
	droppable := slices.DeleteFunc(slices.Clone(o.removed), func(entry string) bool { return !isFieldOf(next, entry) })
	if len(droppable) > 0 && next.Conf.Int(config.GustStateFieldsVersion, 1) < 2 {
		return nil, fmt.Errorf("to drop %s, every supervisor needs a gust newer than 0.3.0; upgrade them first", droppable[0])
	}
	var warnings, refused, reasons []string
	misfits := fields.misfits()
	if o.kind == update.Reverted { // The failed version may have dropped these already.
		droppable = slices.DeleteFunc(t.Code.Conf.Strings(config.GustUpdateRemoved), func(entry string) bool { return !isFieldOf(next, entry) })
	}
	for _, name := range slices.Sorted(maps.Keys(misfits)) {
		switch m := misfits[name]; {
		case slices.Contains(droppable, name):
			warnings = append(warnings, fmt.Sprintf("the stored content of the field %s is deleted at the switch, because %s", name, m.Why))
			x.Changes = append(x.Changes, fmt.Sprintf("kept field deleted: %.150s", name))
		case o.kind != update.Reverted:
			refused = append(refused, name)
			reasons = append(reasons, fmt.Sprintf("%.200s, because %.400s", name, m.Why))
		case m.Absent: // Only the failed version has written it.
			droppable = append(droppable, name)
		}
	}
	if len(refused) > 0 {
		return nil, refuseFields(refused, reasons, o.kind)
	}
	if o.kind != update.Updated {
		next.Conf.SetStrings(config.GustUpdateRemoved, droppable)
	}
	return warnings, nil
}

func refuseFields(names, reasons []string, kind update.Kind) error {
	text := fmt.Sprintf("the new version could not restore the kept field %s; to delete just that and keep the rest, add --remove %.2000s",
		strings.Join(reasons[:min(len(reasons), namedMisfits)], ", or "), strings.Join(names, " --remove "))
	if kind != update.Updated {
		return errors.New(text)
	}
	return fmt.Errorf(`%s; for storm jar, use -c '%s=["%.2000s"]'`, text, config.GustUpdateRemoved, strings.Join(names, `","`))
}
