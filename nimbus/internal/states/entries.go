// SPDX-License-Identifier: Apache-2.0

// Looking for a key in all tasks, and paging through their entries.

package states

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/extension"
)

const (
	// readTimeout limits a get's or a scan's wait for supervisors. It is below the time that the REST API gives a request.
	readTimeout = 8 * time.Second
	// maxAsked limits the supervisors that one request asks at a time, and the tasks that one page of a scan visits.
	maxAsked = 64
	// maxUnread limits the reasons in one answer.
	maxUnread = 20
)

// selected authorizes a request and returns its states, sorted by component and task.
func (s *Service) selected(ctx context.Context, operation string, asked relay.Scope, q inspect.Selection) (relay.Listing, error) {
	scope, err := s.choose(ctx, operation, asked)
	if err = cmp.Or(err, refuseHost(q)); err != nil {
		return relay.Listing{}, err
	}
	l, err := s.list(ctx, scope, struct{}{})
	l.States = slices.DeleteFunc(l.States, func(state relay.State) bool { return state.Node == "" || !q.Includes(state.Definition) })
	if err == nil && len(l.States) == 0 {
		err = s.errNoState(ctx, scope)
	}
	return l, err
}

// unreadable says why a state cannot be read now, or returns "".
func unreadable(state *relay.State) string {
	switch {
	case state.Left != "":
		return fmt.Sprintf("%s has moved to site %s", relay.TaskOf(state.Name), state.Left)
	case !state.Ready:
		return fmt.Sprintf("the supervisor of %s is down, or is still recovering the state", relay.TaskOf(state.Name))
	}
	return ""
}

// getEntries asks the primaries of all selected tasks. Computing the task from the key would need the grouping, and the assumption that
// the state's key is the grouped value.
func (s *Service) getEntries(ctx context.Context, asked relay.Scope, q inspect.GetRequest) (inspect.Found, error) {
	if len(q.Keys) > inspect.MaxKeys || slices.ContainsFunc(q.Keys, func(key []byte) bool { return len(key) > inspect.MaxKey }) {
		return inspect.Found{}, relay.Errorf(extension.Invalid, "a get takes at most %d keys of %d bytes", inspect.MaxKeys, inspect.MaxKey)
	}
	l, err := s.selected(ctx, inspect.Get().Name, asked, q.Selection)
	if err != nil {
		return inspect.Found{}, err
	}
	g := gathering{Scope: l.Scope, budget: inspect.NewBudget(), encoders: map[relay.Task]string{}}
	byNode := map[string][]relay.Task{}
	for i := range l.States {
		state, task := &l.States[i], relay.TaskOf(l.States[i].Name)
		if why := unreadable(state); why != "" {
			g.Unread = append(g.Unread, why)
			continue
		}
		byNode[state.Node], g.encoders[task] = append(byNode[state.Node], task), state.Encoder
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	forEach(slices.Collect(maps.Keys(byNode)), func(node string) {
		g.add(inspect.Lookup().Ask(ctx, s, l.Scope, node, inspect.LookupRequest{Tasks: byNode[node], Keys: q.Keys}))
	})
	slices.SortFunc(g.Parts, func(a, b inspect.Part) int { return compareTasks(a.Task, b.Task) })
	if more := len(g.Unread) - maxUnread; more > 0 {
		g.Unread = append(g.Unread[:maxUnread], fmt.Sprintf("and %d more", more))
	}
	return g.Found, nil
}

// forEach calls do for all items, at most maxAsked at a time.
func forEach[T any](items []T, do func(T)) {
	var group errgroup.Group
	group.SetLimit(maxAsked)
	for _, item := range items {
		group.Go(func() error {
			do(item)
			return nil
		})
	}
	_ = group.Wait() // no call returns an error
}

// gathering collects the supervisors' answers to a get.
type gathering struct {
	encoders map[relay.Task]string

	mu sync.Mutex // guards the fields below
	inspect.Found
	budget inspect.Budget
}

func (g *gathering) add(found inspect.Found, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.Unread = append(g.Unread, found.Unread...); err != nil {
		g.Unread = append(g.Unread, err.Error())
	}
	for _, part := range found.Parts {
		kept := inspect.Part{Task: part.Task, Encoder: g.encoders[part.Task]}
		for _, entry := range part.Entries {
			if g.budget.Fit(&entry) {
				kept.Entries = append(kept.Entries, entry)
			} else {
				g.Unread = append(g.Unread, part.String()+" has the key too, but the answer is full")
			}
		}
		g.Parts = append(g.Parts, kept)
	}
}

func compareTasks(a, b relay.Task) int {
	return cmp.Or(strings.Compare(a.Component, b.Component), cmp.Compare(a.Index, b.Index))
}

// cursor is the position of a scan. The client keeps it, so a scan holds nothing between its pages and survives moves and restarts.
type cursor struct {
	task relay.Task
	hash uint64
}

func (c cursor) String() string { return inspect.Cursor(c.task, c.hash) }

func parseCursor(text string) (cursor, error) {
	if text == "" {
		return cursor{}, nil
	}
	if parts := strings.SplitN(text, ".", 3); len(parts) == 3 {
		index, badIndex := strconv.ParseInt(parts[0], 10, 32)
		hash, badHash := strconv.ParseUint(parts[1], 16, 64)
		component, badComponent := base64.RawURLEncoding.DecodeString(parts[2])
		if cmp.Or(badIndex, badHash, badComponent) == nil {
			return cursor{relay.Task{Component: string(component), Index: int32(index)}, hash}, nil
		}
	}
	return cursor{}, relay.Errorf(extension.Invalid, "%.100q is not the cursor of a scan", text)
}

// scanEntries never skips a task that cannot be read. The page ends before it, and the next page fails.
func (s *Service) scanEntries(ctx context.Context, asked relay.Scope, q inspect.ScanRequest) (inspect.Found, error) {
	at, err := parseCursor(q.After)
	if err == nil && (q.Limit < 1 || q.Limit > inspect.MaxEntries) {
		err = relay.Errorf(extension.Invalid, "the limit of a page must be between 1 and %d", inspect.MaxEntries)
	}
	if err != nil {
		return inspect.Found{}, err
	}
	l, err := s.selected(ctx, inspect.Scan().Name, asked, q.Selection)
	if err != nil {
		return inspect.Found{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	found := inspect.Found{Scope: l.Scope}
	left := inspect.BrowseRequest{Entries: q.Limit, Bytes: inspect.PageBytes}
	for i := range l.States {
		state := &l.States[i]
		if left.Task, left.Cursor = relay.TaskOf(state.Name), 0; left.Task == at.task {
			left.Cursor = at.hash
		} else if compareTasks(left.Task, at.task) < 0 {
			continue
		}
		found.Next = cursor{left.Task, left.Cursor}.String()
		if left.Entries <= 0 || left.Bytes <= 0 || len(found.Parts) == maxAsked {
			return found, nil
		}
		page, err := s.browse(ctx, l.Scope, state, left)
		if err != nil && len(found.Parts) > 0 {
			return found, nil // the next page begins with this task, and reports the error
		}
		if err != nil {
			return found, err
		}
		found.Parts = append(found.Parts, inspect.Part{Task: left.Task, Encoder: state.Encoder, Entries: page.Entries})
		if page.Next != 0 {
			found.Next = cursor{left.Task, page.Next}.String()
			return found, nil
		}
		for _, e := range page.Entries {
			left.Entries--
			left.Bytes -= len(e.Key) + len(e.Value)
		}
	}
	found.Next = ""
	return found, nil
}

func (s *Service) browse(ctx context.Context, scope relay.Scope, state *relay.State, q inspect.BrowseRequest) (inspect.Browsed, error) {
	if why := unreadable(state); why != "" {
		return inspect.Browsed{}, relay.Errorf(extension.Unavailable, "%s", why)
	}
	return inspect.Browse().Ask(ctx, s, scope, state.Node, q)
}
