// SPDX-License-Identifier: Apache-2.0

// Reading the kept fields of a running topology, and comparing them with a new build.

package rollout

import (
	"archive/zip"
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/fieldfit"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// fieldsWithin limits the reading of what is stored.
const fieldsWithin = 5 * time.Second

// comparison is what a new build does with the kept fields, by the bolts' new names.
type comparison map[string]*boltComparison

type boltComparison struct {
	tasks []fieldfit.Task
	// added has the fields that only the new build has or names.
	added []string
	// hasOtherStates is true if the bolt also has a state that is not made of its fields.
	hasOtherStates bool
	// mayMistakeLambdas is true if the JAR has changed, and the bolt has lambdas that an earlier release has stored by their numbers.
	mayMistakeLambdas bool
}

// misfits returns the fields that do not fit, by BOLT/FIELD.
func (all comparison) misfits() map[string]*fieldfit.Misfit {
	misfits := map[string]*fieldfit.Misfit{}
	for name, bolt := range all {
		for _, task := range bolt.tasks {
			for path, m := range task {
				if m != nil {
					misfits[name+"/"+path] = m
				}
			}
		}
	}
	return misfits
}

// isEmptied reports whether no task of the bolt keeps anything. See fieldfit.Task.IsEmptied for dropAll.
func (b *boltComparison) isEmptied(dropAll bool) bool {
	return !b.hasOtherStates && !slices.ContainsFunc(b.tasks, func(t fieldfit.Task) bool { return !t.IsEmptied(dropAll) })
}

// storedBolt has the kept fields of each task of a bolt.
type storedBolt struct {
	tasks          [][]fieldfit.Stored
	hasOtherStates bool
}

// compare compares a bolt's stored fields with a new build. named are the paths that next keeps, or nil for auto.
func (s *storedBolt) compare(old, next fieldfit.Bolt, named []string) *boltComparison {
	b := &boltComparison{added: slices.Clone(named), hasOtherStates: s.hasOtherStates}
	if named == nil {
		b.added = fieldfit.Added(old, next)
	}
	checked := map[fieldfit.Stored]*fieldfit.Misfit{}
	for _, fields := range s.tasks {
		task := fieldfit.Task{}
		for _, field := range fields {
			if _, known := checked[field]; !known {
				checked[field] = fieldfit.Check(field, old, next, named)
			}
			task[field.Path] = checked[field]
			b.added = slices.DeleteFunc(b.added, func(path string) bool { return path == field.Path })
		}
		b.tasks = append(b.tasks, task)
	}
	return b
}

func (s *storedBolt) hasUncheckedLambdas() bool {
	return slices.ContainsFunc(slices.Concat(s.tasks...), fieldfit.Stored.HasUncheckedLambdas)
}

// compareFields compares the kept fields with a submission. With an error, the result lacks some tasks.
func (c *Controller) compareFields(ctx context.Context, t *model.Topology, v *model.Versions, s *model.Submission, renamed map[string]string) (
	comparison, error,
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
	oldJar, err := jarOf(blob.File, writer)
	if err != nil {
		return nil, err
	}
	all, err := compareStored(stored, writer, oldJar, s, renamed)
	return all, cmp.Or(err, unread)
}

// compareStored compares the fields that the build writer has stored with a submission.
func compareStored(stored map[string]*storedBolt, writer *model.Code, oldJar *fieldfit.Jar, s *model.Submission, renamed map[string]string) (
	comparison, error,
) {
	file, err := os.Open(s.Jar)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read
	code := s.State.Code
	newJar, err := jarOf(file, code)
	if err != nil {
		return nil, err
	}
	settings, _ := fieldstate.Parse(code.Conf[config.GustStateFields]) // The choice of engines has checked it.
	all := comparison{}
	for id, bolt := range stored {
		name := cmp.Or(renamed[id], id)
		if code.User.Bolts[name] == nil || !settings.Covers(name) || slices.Contains(s.Emptied, id) {
			continue // The whole state is left behind or emptied.
		}
		old := fieldfit.Bolt{Jar: oldJar, Class: boltClass(writer, id)}
		next := fieldfit.Bolt{Jar: newJar, Class: boltClass(code, name)}
		all[name] = bolt.compare(old, next, settings.Components[name])
		all[name].mayMistakeLambdas = bolt.hasUncheckedLambdas() && !oldJar.HasClassesOf(newJar)
	}
	return all, nil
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
func (c *Controller) storedFields(ctx context.Context, t *model.Topology) (stored map[string]*storedBolt, unread error) {
	ctx, cancel := context.WithTimeout(ctx, fieldsWithin)
	defer cancel()
	scope := relay.Scope{Topology: t.Name(), Owner: t.StateOwner()}
	listing, err := relay.List().Ask(ctx, c.States, scope, "", struct{}{})
	if err != nil {
		return nil, err
	}
	stored = map[string]*storedBolt{}
	for i := range listing.States {
		state := &listing.States[i]
		if state.Encoder != fieldstate.Encoder || state.Node == "" || state.Left != "" {
			continue
		}
		bolt := fieldstate.BoltOf(state.Component, state.Encoder)
		if stored[bolt] == nil {
			stored[bolt] = &storedBolt{}
		}
		fields, err := c.readFields(ctx, scope, state)
		stored[bolt].tasks = append(stored[bolt].tasks, fields)
		unread = cmp.Or(unread, err)
	}
	for i := range listing.States {
		state := &listing.States[i]
		if bolt := stored[t.ComponentOfState(state.Component)]; bolt != nil && state.Encoder != fieldstate.Encoder {
			bolt.hasOtherStates = true
		}
	}
	return stored, unread
}

// readFields returns the fields of one task. With an error, it returns those that it has read.
func (c *Controller) readFields(ctx context.Context, scope relay.Scope, state *relay.State) (stored []fieldfit.Stored, _ error) {
	task := relay.TaskOf(state.Name)
	if !state.Ready {
		return nil, fmt.Errorf("the state of %s is not available", task)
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
		return stored, err
	}
	fields, err := fieldstate.ParseCatalog(catalog)
	if err != nil {
		return stored, err
	}
	for _, f := range fields {
		classes, err := record(fieldstate.ClassesKey(f.Map))
		if err != nil {
			return stored, err
		}
		f.Cost = fieldstate.Cost{} // It differs between tasks.
		stored = append(stored, fieldfit.Stored{Field: f, Classes: string(classes)})
	}
	return stored, nil
}
