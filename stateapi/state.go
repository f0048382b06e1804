// SPDX-License-Identifier: Apache-2.0

// This file defines a state's name, the client interface and the errors.

package stateapi

import (
	"errors"
	"iter"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// DefaultShards is the number of shards of a task's state unless the topology sets another. It is a power of
// two.
const DefaultShards = 32

// Name identifies the state of one task. It does not include the topology's id, so a later topology with the
// same name and owner finds the state again. Owner is the user who submitted the topology.
type Name struct {
	Topology  string
	Owner     string
	Component string
	// Task is the task's index within its component, counted from 0. Storm's task id is not used, because it
	// shifts when the task counts of other components change.
	Task int32
}

// SiteOwner returns the Name.Owner for the states of a topology from the site home whose workers run as user in
// this site. It cannot clash with a local owner, because user names contain no slash.
func SiteOwner(home, user string) string { return home + "/" + user }

// UserOf returns the local user who owns the states of a Name.Owner.
func UserOf(owner string) string { return owner[strings.IndexByte(owner, '/')+1:] }

// Key returns the name as a unique string that is valid as a file name and as a znode name.
func (n Name) Key() string {
	return url.QueryEscape(n.Topology) + "&" + url.QueryEscape(n.Owner) + "&" +
		url.QueryEscape(n.Component) + "&" + strconv.Itoa(int(n.Task))
}

// Definition is a Name together with the properties that stay the same each time the state is opened.
type Definition struct {
	Name
	Tasks   int32  // tasks of the component
	Shards  int32  // a power of two
	Encoder string // how clients encode keys and values: serializer, Kryo major version, registrations
}

// DropEntry returns the entry for a topology's configuration which says that a component's states start empty
// unless they were written by the given number of tasks.
func DropEntry(component string, tasks int32) string {
	return component + "=" + strconv.Itoa(int(tasks))
}

// ComponentOf returns the component to which a Name.Component belongs. A task's additional states are named by
// the component, a slash and a suffix, but a component's own name may have slashes too. The result is therefore
// the longest name that exists and that is the whole of state or its part before a slash. If none exists, it is
// the part before the first slash.
func ComponentOf(state string, exists func(component string) bool) string {
	for {
		end := strings.LastIndexByte(state, '/')
		if end < 0 || exists(state) {
			return state
		}
		state = state[:end]
	}
}

// Dropped reports whether one of the entries made by DropEntry discards this state. A task's additional states
// are discarded with the component. If both "a" and "a/b" have entries, only the latter applies to "a/b".
func (d *Definition) Dropped(entries []string) bool {
	names := func(entry, component string) bool {
		tasks, found := strings.CutPrefix(entry, component+"=")
		return found && !strings.Contains(tasks, "=")
	}
	component := ComponentOf(d.Component, func(component string) bool {
		return slices.ContainsFunc(entries, func(e string) bool { return names(e, component) })
	})
	return slices.ContainsFunc(entries, func(e string) bool { return names(e, component) && e != DropEntry(component, d.Tasks) })
}

// State is one task's keyed state, as seen by its only writer. A read sees unprepared changes first, then
// prepared ones, and then committed data. Keys and values are copied during the call. A State is not safe for
// concurrent use.
type State interface {
	// Get appends the value of key to dst, and reports whether the key exists.
	Get(dst, key []byte) ([]byte, bool, error)
	// Put sets key to value. Either may be empty. A key may have up to 32 KiB, and a value up to 64 MiB.
	Put(key, value []byte) error
	// Delete removes key. It is not an error if the key does not exist.
	Delete(key []byte) error
	// All yields every key once with its value, in an order that depends on the keys' hashes. An error ends the
	// sequence and is stored in *err.
	All(err *error) iter.Seq2[[]byte, []byte]
	// Prepare makes the changes since the last Prepare durable under txid, without committing them. If an
	// earlier prepare is still uncommitted, its changes are included, and only the newer txid can then be
	// committed.
	Prepare(txid int64) error
	// Commit commits the changes that were prepared under txid. Committing the last committed txid again
	// succeeds.
	Commit(txid int64) error
	// CommitNow commits the changes since the last Prepare in one step, without a txid. It does not affect
	// prepared changes.
	CommitNow() error
	// Rollback drops all uncommitted changes, whether prepared or not.
	Rollback() error
	// Close ends the session. Prepared changes are kept for the next session.
	Close() error
}

// Errors for callers to test with errors.Is. They are usually wrapped with the state's name. Keep their texts
// as they are: clients of earlier releases look for them in the server's messages.
var (
	ErrFenced         = errors.New("a newer session has opened this state")
	ErrUnknownPrepare = errors.New("nothing was prepared under this txid")
	ErrEncoder        = errors.New("the state was written with another encoder")
	ErrTasks          = errors.New("the state was written by another number of tasks")
	ErrLost           = errors.New("the state is lost")
	ErrNoRoom         = errors.New("no room for state")
	ErrNotReady       = errors.New("the state is not complete yet")
	ErrDenied         = errors.New("the state belongs to somebody else")
	ErrTooLarge       = errors.New("key, value or batch too large")
	ErrCorrupt        = errors.New("damaged state")
)
