// SPDX-License-Identifier: Apache-2.0

// The part of step 1 that compares the kept fields of Java bolts with a new build. Package fieldfit decides what fits.

package rollout

import (
	"archive/zip"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/fieldfit"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

const (
	// fieldsWithin limits the reading of what is stored.
	fieldsWithin = 5 * time.Second
	// namedMisfits is how many fields a refusal explains.
	namedMisfits = 5
)

// isFieldOf reports whether an entry of gust.update.removed has the form BOLT/FIELD for a bolt whose fields are kept.
func isFieldOf(code *model.Code, entry string) bool {
	bolt := entry[:max(strings.LastIndexByte(entry, '/'), 0)]
	settings, _ := fieldstate.Parse(code.Conf[config.GustStateFields]) // The choice of engines refuses a malformed value.
	return code.User.Bolts[bolt] != nil && settings.Covers(bolt)
}

// checkFields refuses a submission that could not restore a kept field, unless the order lets it drop that. It records those that
// its workers may drop in the submission's conf.
func (c *Controller) checkFields(ctx context.Context, t *model.Topology, v *model.Versions, s *model.Submission, x *model.Version, o order) ([]string, error) {
	next := s.State.Code
	if next.Conf[config.GustStateFields] == nil || next.Conf.String(config.GustStateOnChange, "") == "drop" {
		return nil, nil
	}
	droppable := slices.DeleteFunc(slices.Clone(o.removed), func(entry string) bool { return !isFieldOf(next, entry) })
	if len(droppable) > 0 && next.Conf.Int(config.GustStateFieldsVersion, 1) < 2 {
		return nil, fmt.Errorf("to drop %s, every supervisor needs a gust newer than 0.3.0; upgrade them first", droppable[0])
	}
	var warnings, refused, reasons []string
	misfits, err := c.findMisfits(ctx, t, v, s, x.Renamed)
	if err != nil {
		warnings = append(warnings, fmt.Sprintf("not all kept fields were compared with the new build (%.300s); its workers check them as they start", err))
	}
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
		setStrings(next.Conf, config.GustUpdateRemoved, droppable)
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

// setStrings sets a key to a list, or removes it if that is empty.
func setStrings(conf config.Conf, key string, values []string) {
	delete(conf, key)
	for _, value := range values {
		list, _ := conf[key].([]any)
		conf[key] = append(list, value)
	}
}

// findMisfits returns the fields that do not fit, by BOLT/FIELD. With an error, there may be more.
func (c *Controller) findMisfits(ctx context.Context, t *model.Topology, v *model.Versions, s *model.Submission, renamed map[string]string) (
	map[string]*fieldfit.Misfit, error,
) {
	stored, unread := c.storedFields(ctx, t)
	if len(stored) == 0 {
		return nil, unread
	}
	writer, err := c.readCode(ctx, lastWriter(historyOf(t, v)))
	if err != nil {
		return nil, err
	}
	blob, err := c.Blobs.Open(model.JarKey(writer.Conf.String(config.StormId, "")))
	if err != nil {
		return nil, err
	}
	defer func() { _ = blob.Close() }() // only read
	file, err := os.Open(s.Jar)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read
	code := s.State.Code
	oldJar, oldErr := jarOf(blob.File, writer)
	newJar, newErr := jarOf(file, code)
	if err := cmp.Or(oldErr, newErr); err != nil {
		return nil, err
	}
	settings, _ := fieldstate.Parse(code.Conf[config.GustStateFields]) // The choice of engines has checked it.
	misfits := map[string]*fieldfit.Misfit{}
	for id, fields := range stored {
		name := cmp.Or(renamed[id], id)
		if code.User.Bolts[name] == nil || !settings.Covers(name) {
			continue // The whole state is left behind.
		}
		old := fieldfit.Bolt{Jar: oldJar, Class: boltClass(writer, id)}
		next := fieldfit.Bolt{Jar: newJar, Class: boltClass(code, name)}
		for field := range fields {
			if m := fieldfit.Check(field, old, next, settings.Components[name]); m != nil {
				misfits[name+"/"+m.Path] = m
			}
		}
	}
	return misfits, unread
}

// lastWriter returns the newest version that has become healthy, and so has restored and stored all of its fields.
func lastWriter(v *model.Versions) *model.Version {
	for i := len(v.List) - 1; i > 0; i-- {
		if status := v.List[i].Status; status == update.Running || status == update.Replaced {
			return &v.List[i]
		}
	}
	return &v.List[0]
}

func boltClass(code *model.Code, id string) string {
	bolt := code.User.Bolts[id]
	if bolt == nil {
		return ""
	}
	if object := bolt.BoltObject.JavaObject; object != nil {
		return object.FullClassName
	}
	class, _ := fieldstate.BoltClass(bolt.BoltObject.SerializedJava)
	return class
}

func jarOf(file *os.File, code *model.Code) (*fieldfit.Jar, error) {
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	archive, err := zip.NewReader(file, info.Size())
	if err != nil {
		return nil, err
	}
	complete := len(code.User.DependencyJars)+len(code.User.DependencyArtifacts) == 0 &&
		code.Conf[config.TopologyClasspath] == nil && code.Conf[config.TopologyClasspathBeginning] == nil
	return &fieldfit.Jar{Files: archive, Complete: complete}, nil
}

// storedFields reads the kept fields of each bolt from the primaries in this site. With an error, it returns those that it has read.
func (c *Controller) storedFields(ctx context.Context, t *model.Topology) (stored map[string]map[fieldfit.Stored]bool, unread error) {
	ctx, cancel := context.WithTimeout(ctx, fieldsWithin)
	defer cancel()
	scope := relay.Scope{Topology: t.Name(), Owner: t.StateOwner()}
	listing, err := relay.List().Ask(ctx, c.States, scope, "", struct{}{})
	if err != nil {
		return nil, err
	}
	stored = map[string]map[fieldfit.Stored]bool{}
	for i := range listing.States {
		state := &listing.States[i]
		if state.Encoder != fieldstate.Encoder || state.Node == "" || state.Left != "" {
			continue
		}
		bolt := fieldstate.BoltOf(state.Component, state.Encoder)
		if stored[bolt] == nil {
			stored[bolt] = map[fieldfit.Stored]bool{}
		}
		unread = cmp.Or(unread, c.readFields(ctx, scope, state, stored[bolt]))
	}
	return stored, unread
}

// readFields adds the fields of one task to a set.
func (c *Controller) readFields(ctx context.Context, scope relay.Scope, state *relay.State, to map[fieldfit.Stored]bool) error {
	task := relay.TaskOf(state.Name)
	if !state.Ready {
		return fmt.Errorf("the state of %s is not available", task)
	}
	record := func(key string) ([]byte, error) {
		found, err := inspect.Lookup().Ask(ctx, c.States, scope, state.Node, inspect.LookupRequest{Tasks: []relay.Task{task}, Keys: [][]byte{[]byte(key)}})
		switch {
		case err == nil && len(found.Unread) > 0:
			return nil, fmt.Errorf("read %s: %s", task, found.Unread[0])
		case len(found.Parts) == 0 || len(found.Parts[0].Entries) == 0:
			return nil, err
		}
		return found.Parts[0].Entries[0].Value, err
	}
	catalog, err := record(fieldstate.CatalogKey)
	if err != nil {
		return err
	}
	fields, err := fieldstate.ParseCatalog(catalog)
	if err != nil {
		return err
	}
	for _, f := range fields {
		classes, err := record(fieldstate.ClassesKey(f.Map))
		if err != nil {
			return err
		}
		f.Cost = fieldstate.Cost{} // It differs between tasks.
		to[fieldfit.Stored{Field: f, Classes: string(classes)}] = true
	}
	return nil
}
