// SPDX-License-Identifier: Apache-2.0

// This file fetches the records that the entries of the Java library refer to.

package inspect

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/javavalue"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi/table"
	"github.com/gust-stream/gust/thrift/extension"
)

// query is one get or one page of a scan. It keeps the first failure to read a record in err, and then reads no more of them.
type query struct {
	Reader
	page     Page
	catalogs map[relay.Task][]fieldstate.Field
	classes  map[taskMap]javavalue.Classes
	err      error
}

type taskMap struct {
	task   relay.Task
	number byte
}

func (r Reader) begin() *query {
	return &query{Reader: r, page: Page{Entries: []Entry{}}, catalogs: map[relay.Task][]fieldstate.Field{}, classes: map[taskMap]javavalue.Classes{}}
}

// note takes from an answer the owner that Nimbus has chosen, and the tasks that it has not read.
func (q *query) note(found Found) {
	q.Scope, q.page.Topology, q.page.Owner = found.Scope, found.Scope.Topology, found.Scope.Owner
	q.page.Unread = append(q.page.Unread, found.Unread...)
}

// record returns a record of one task, which is empty if the task lacks it.
func (q *query) record(ctx context.Context, task relay.Task, key string) Raw {
	if q.err != nil {
		return Raw{}
	}
	request := GetRequest{Component: task.Component, Task: &task.Index, Keys: [][]byte{[]byte(key)}}
	found, err := Get().Ask(ctx, q.Nimbus, q.Scope, "", request)
	for _, part := range found.Parts {
		if part.Task == task && len(part.Entries) > 0 {
			return part.Entries[0]
		}
	}
	if q.err = err; len(found.Unread) > 0 {
		q.err = relay.Errorf(extension.Unavailable, "%s", strings.Join(found.Unread, "; "))
	}
	return Raw{}
}

// classesOf returns a table of classes. Tables only grow, so one that is read after a value has all its classes.
func (q *query) classesOf(ctx context.Context, task relay.Task, number byte) javavalue.Classes {
	id := taskMap{task, number}
	if q.classes[id] == nil {
		q.classes[id] = javavalue.ParseClasses(q.record(ctx, task, fieldstate.ClassesKey(number)).Value)
	}
	return q.classes[id]
}

func (q *query) catalogOf(ctx context.Context, task relay.Task) []fieldstate.Field {
	if _, known := q.catalogs[task]; !known {
		q.setCatalog(task, q.record(ctx, task, fieldstate.CatalogKey).Value)
	}
	return q.catalogs[task]
}

func (q *query) setCatalog(task relay.Task, catalog []byte) {
	var err error
	if q.catalogs[task], err = fieldstate.ParseCatalog(catalog); err != nil {
		q.err = cmp.Or(q.err, fmt.Errorf("%s: %w", task, err))
	}
}

var errFound = errors.New("the snapshot was found")

// wholeSnapshot reads a snapshot that is too long for one answer. Each commit may replace it, so it is taken from a cut.
func (q *query) wholeSnapshot(ctx context.Context, task relay.Task) (snapshot Raw, _ error) {
	cut, err := relay.OpenCut(ctx, q.Nimbus, q.Scope)
	if err != nil {
		return snapshot, err
	}
	defer cut.Close(ctx)
	i := slices.IndexFunc(cut.States, func(s relay.CutState) bool { return relay.TaskOf(s.Name) == task })
	if i < 0 {
		return snapshot, relay.Errorf(extension.Unavailable, "the state of %s is no longer in this site", task)
	}
	records := map[string][]byte{}
	err = cut.Read(ctx, i, func(r relay.Record) error {
		if r.Kind != relay.Image {
			return nil
		}
		return table.EachOfImage(r.Data, r.Prefix, r.Depth, func(key, value []byte) error {
			isSnapshot := string(key) == fieldstate.SnapshotKey
			if !isSnapshot && !bytes.HasPrefix(key, []byte(fieldstate.PiecePrefix)) {
				return nil
			}
			records[string(key)] = bytes.Clone(value)
			if _, pieces := fieldstate.Pieces(value); isSnapshot && pieces == nil {
				return errFound
			}
			return nil
		})
	})
	if err != nil && !errors.Is(err, errFound) {
		return snapshot, err
	}
	return joinSnapshot(records), nil
}

// joinSnapshot returns the snapshot in some records, up to the first piece that is missing.
func joinSnapshot(records map[string][]byte) Raw {
	stored := records[fieldstate.SnapshotKey]
	length, pieces := fieldstate.Pieces(stored)
	if pieces == nil {
		return Raw{Value: stored, Length: len(stored)}
	}
	snapshot := Raw{Length: length}
	for _, key := range pieces {
		if records[key] == nil || len(snapshot.Value) >= min(length, table.MaxValue) {
			break
		}
		snapshot.Value = append(snapshot.Value, records[key]...)
	}
	return snapshot
}

// startOfSnapshot reads a snapshot, or the beginning of a long one. A commit may have replaced the first piece, and then no byte is read.
func (q *query) startOfSnapshot(ctx context.Context, task relay.Task) Raw {
	stored := q.record(ctx, task, fieldstate.SnapshotKey)
	length, pieces := fieldstate.Pieces(stored.Value)
	if pieces == nil {
		return stored
	}
	return Raw{Value: q.record(ctx, task, pieces[0]).Value, Length: length}
}
