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

	"github.com/gust-stream/gust/internal/statecall"
	"github.com/gust-stream/gust/internal/stateops"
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
func (s *Service) selected(ctx context.Context, operation string, asked statecall.Scope, q stateops.Selection) (statecall.Listing, error) {
	scope, err := s.choose(ctx, operation, asked)
	if err = cmp.Or(err, refuseHost(q)); err != nil {
		return statecall.Listing{}, err
	}
	l, err := s.list(ctx, scope, struct{}{})
	l.States = slices.DeleteFunc(l.States, func(state statecall.State) bool { return state.Node == "" || !q.Has(state.Name) })
	if err == nil && len(l.States) == 0 {
		err = errNoState(scope)
	}
	return l, err
}

// unreadable says why a state cannot be read now, or returns "".
func unreadable(state *statecall.State) string {
	switch {
	case state.Left != "":
		return fmt.Sprintf("%s has moved to site %s", statecall.TaskOf(state.Name), state.Left)
	case !state.Ready:
		return fmt.Sprintf("the supervisor of %s is down, or is still recovering the state", statecall.TaskOf(state.Name))
	}
	return ""
}

// getEntries asks the primaries of all selected tasks. Computing the task from the key would need the grouping, and the assumption that
// the state's key is the grouped value.
func (s *Service) getEntries(ctx context.Context, asked statecall.Scope, q stateops.GetRequest) (stateops.Found, error) {
	if len(q.Keys) > stateops.MaxKeys || slices.ContainsFunc(q.Keys, func(key []byte) bool { return len(key) > stateops.MaxKey }) {
		return stateops.Found{}, statecall.Errorf(extension.Invalid, "a get takes at most %d keys of %d bytes", stateops.MaxKeys, stateops.MaxKey)
	}
	l, err := s.selected(ctx, stateops.Get().Name, asked, q.Selection)
	if err != nil {
		return stateops.Found{}, err
	}
	g := gathering{Found: stateops.Found{Scope: l.Scope}, budget: stateops.NewBudget(), encoders: map[statecall.Task]string{}}
	byNode := map[string][]statecall.Task{}
	for i := range l.States {
		state, task := &l.States[i], statecall.TaskOf(l.States[i].Name)
		if why := unreadable(state); why != "" {
			g.Unread = append(g.Unread, why)
			continue
		}
		byNode[state.Node], g.encoders[task] = append(byNode[state.Node], task), state.Encoder
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	forEach(slices.Collect(maps.Keys(byNode)), func(node string) {
		g.add(stateops.Lookup().Ask(ctx, s, l.Scope, node, stateops.LookupRequest{Tasks: byNode[node], Keys: q.Keys}))
	})
	slices.SortFunc(g.Parts, func(a, b stateops.Part) int { return compareTasks(a.Task, b.Task) })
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
	encoders map[statecall.Task]string

	mu sync.Mutex // guards the fields below
	stateops.Found
	budget stateops.Budget
}

func (g *gathering) add(found stateops.Found, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.Unread = append(g.Unread, found.Unread...); err != nil {
		g.Unread = append(g.Unread, err.Error())
	}
	for _, part := range found.Parts {
		kept := stateops.Part{Task: part.Task, Encoder: g.encoders[part.Task]}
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

func compareTasks(a, b statecall.Task) int {
	return cmp.Or(strings.Compare(a.Component, b.Component), cmp.Compare(a.Index, b.Index))
}

// cursor is the position of a scan. The client keeps it, so a scan holds nothing between its pages and survives moves and restarts.
type cursor struct {
	task statecall.Task
	hash uint64
}

func (c cursor) String() string {
	return fmt.Sprintf("%d.%x.%s", c.task.Index, c.hash, base64.RawURLEncoding.EncodeToString([]byte(c.task.Component)))
}

func parseCursor(text string) (cursor, error) {
	if text == "" {
		return cursor{}, nil
	}
	if parts := strings.SplitN(text, ".", 3); len(parts) == 3 {
		index, badIndex := strconv.ParseInt(parts[0], 10, 32)
		hash, badHash := strconv.ParseUint(parts[1], 16, 64)
		component, badComponent := base64.RawURLEncoding.DecodeString(parts[2])
		if cmp.Or(badIndex, badHash, badComponent) == nil {
			return cursor{statecall.Task{Component: string(component), Index: int32(index)}, hash}, nil
		}
	}
	return cursor{}, statecall.Errorf(extension.Invalid, "%.100q is not the cursor of a scan", text)
}

// scanEntries never skips a task that cannot be read. The page ends before it, and the next page fails.
func (s *Service) scanEntries(ctx context.Context, asked statecall.Scope, q stateops.ScanRequest) (stateops.Found, error) {
	at, err := parseCursor(q.After)
	if err == nil && (q.Limit < 1 || q.Limit > stateops.MaxEntries) {
		err = statecall.Errorf(extension.Invalid, "the limit of a page must be between 1 and %d", stateops.MaxEntries)
	}
	if err != nil {
		return stateops.Found{}, err
	}
	l, err := s.selected(ctx, stateops.Scan().Name, asked, q.Selection)
	if err != nil {
		return stateops.Found{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	found := stateops.Found{Scope: l.Scope}
	left := stateops.BrowseRequest{Entries: q.Limit, Bytes: stateops.PageBytes}
	for i := range l.States {
		state := &l.States[i]
		if left.Task, left.Cursor = statecall.TaskOf(state.Name), 0; left.Task == at.task {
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
		found.Parts = append(found.Parts, stateops.Part{Task: left.Task, Encoder: state.Encoder, Entries: page.Entries})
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

func (s *Service) browse(ctx context.Context, scope statecall.Scope, state *statecall.State, q stateops.BrowseRequest) (stateops.Browsed, error) {
	if why := unreadable(state); why != "" {
		return stateops.Browsed{}, statecall.Errorf(extension.Unavailable, "%s", why)
	}
	return stateops.Browse().Ask(ctx, s, scope, state.Node, q)
}
