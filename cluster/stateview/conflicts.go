// SPDX-License-Identifier: Apache-2.0

// This file lists the tasks whose keyed state has data that their records do not account for.

package stateview

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// KeepOther chooses the one history of a Conflict that is not the current one.
const KeepOther = "other"

// Conflict is a task with more than one history, or with data from which no record can be rebuilt.
type Conflict struct {
	Topology  string `json:"topology"`
	Owner     string `json:"owner"`
	Component string `json:"component"`
	Task      int32  `json:"task"`
	// Holders begins with the primary of the current history, if the task has a record.
	Holders []Holder `json:"holders"`

	def    stateapi.Definition
	record replica.SetRecord
	rivals []replica.Claim
}

// Holder is a supervisor, or another site's gateway, with data of one history.
type Holder struct {
	History string `json:"history"`
	Current bool   `json:"current"`
	// Node is a supervisor's id, or "site:" and a site's name. Host is empty where it is not known.
	Node string `json:"node"`
	Host string `json:"host,omitempty"`
	// Role is "primary" or "replica".
	Role string `json:"role"`
	// Entries and Opened (milliseconds since 1970) are known only of primaries. For the current history they are up to a minute old,
	// and Entries is the mean of the component's tasks on that supervisor.
	Entries uint64 `json:"entries,omitempty"`
	Opened  int64  `json:"opened,omitempty"`
}

// Conflicts lists the conflicts of the states that picks accepts, sorted by name.
func Conflicts(ctx context.Context, state *cluster.State, picks func(stateapi.Name) bool) ([]Conflict, error) {
	store := statestore.New(state)
	claims, err := store.Claims(ctx)
	if err != nil || len(claims) == 0 {
		return []Conflict{}, err
	}
	inventories, err := store.Inventories(ctx)
	if err != nil {
		return nil, err
	}
	all := []Conflict{}
	for name, list := range claims {
		if !picks(name) {
			continue
		}
		w, err := store.Record(ctx, name)
		if err != nil {
			return nil, err
		}
		if rivals := w.Rivals(list); len(rivals) > 0 {
			all = append(all, conflictOf(w.SetRecord(), rivals, inventories))
		}
	}
	slices.SortFunc(all, func(a, b Conflict) int {
		return cmp.Or(cmp.Compare(a.Topology, b.Topology), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Component, b.Component), cmp.Compare(a.Task, b.Task))
	})
	return all, nil
}

func conflictOf(w replica.SetRecord, rivals []replica.Claim, inventories map[string]statestore.Inventory) Conflict {
	def := rivals[0].Def
	c := Conflict{Topology: def.Topology, Owner: def.Owner, Component: def.Component, Task: def.Task, def: def, record: w, rivals: rivals}
	if w.Exists() {
		node := string(w.Config.Owner)
		h := Holder{History: w.Config.Stamp().Name(), Current: true, Node: node, Host: inventories[node].Host, Role: "primary"}
		for _, l := range inventories[node].Components {
			if l.Topology == def.Topology && l.Owner == def.Owner && l.Component == def.Component && slices.Contains(l.Here, def.Task) {
				h.Entries, h.Opened = l.Entries/uint64(len(l.Here)), l.Opened
			}
		}
		c.Holders = append(c.Holders, h)
	}
	for _, r := range rivals {
		h := Holder{History: r.Stamp.Name(), Node: string(r.From), Host: inventories[string(r.From)].Host, Role: "replica"}
		if r.Primary {
			h.Role, h.Entries, h.Opened = "primary", r.Entries, r.Used
		}
		c.Holders = append(c.Holders, h)
	}
	return c
}

// Recorded reports whether the task has a record, and with it a current history.
func (c Conflict) Recorded() bool { return c.record.Exists() }

// Choice returns the report that asks Nimbus to keep one history and to discard the others. keep is "current", KeepOther, replica.KeepNone
// for a task without a record, or the Node or Host of a holder. The error is a sentence for operators.
func (c Conflict) Choice(keep string) (replica.Report, error) {
	report := replica.Report{Def: c.def, Seen: c.record.Config.Stamp(), Keep: replica.Peer(keep)}
	task := fmt.Sprintf("task %d of %s", c.Task, c.Component)
	switch {
	case report.Keep == replica.KeepNone && !c.Recorded(), report.Keep == replica.KeepCurrent && c.Recorded():
		return report, nil
	case report.Keep == replica.KeepCurrent:
		return report, fmt.Errorf("%s has no current history; name a holder, or give the state up with gust state rm %s --lost", task, c.Topology)
	}
	others := c.Holders[len(c.Holders)-len(c.rivals):]
	var chosen []replica.Claim
	for i, h := range others {
		if keep == KeepOther || keep == h.Node || keep == h.Host {
			chosen = append(chosen, c.rivals[i])
		}
	}
	if len(chosen) == 0 {
		if c.Recorded() && (keep == c.Holders[0].Node || keep == c.Holders[0].Host) {
			return c.Choice(replica.KeepCurrent)
		}
		return report, fmt.Errorf("%q holds no history of %s; choose current, other, or a node or host that gust state conflicts lists", keep, task)
	}
	best, err := newestOfOne(chosen)
	if err != nil {
		return report, fmt.Errorf("%s: %w", task, err)
	}
	if _, ok := replica.RecordFor(best, c.rivals); !ok && best.Site == "" {
		return report, fmt.Errorf("%s: only replicas from a release without history identities are left; start the supervisor that ran the task", task)
	}
	report.Keep = best.From
	return report, nil
}

// newestOfOne returns the primary's claim, or otherwise the newest. It fails if the claims are on different histories.
func newestOfOne(claims []replica.Claim) (replica.Claim, error) {
	rank := func(c replica.Claim) int {
		if c.Primary {
			return 1
		}
		return 0
	}
	best := slices.MaxFunc(claims, func(a, b replica.Claim) int { return cmp.Or(cmp.Compare(rank(a), rank(b)), a.Stamp.Compare(b.Stamp)) })
	for _, c := range claims {
		unlabelledPrimaries := best.Stamp.History == 0 && c.Primary && c.From != best.From
		if c.Stamp.History != best.Stamp.History || unlabelledPrimaries {
			return best, fmt.Errorf("%s and %s hold different histories; name one of them", best.From, c.From)
		}
	}
	return best, nil
}
