// SPDX-License-Identifier: Apache-2.0

// This file finds the groups of a user, as storm.group.mapping.service says.

package usergroups

import (
	"context"
	"os/exec"
	"os/user"
	"strings"
	"sync"
	"time"

	"github.com/gust-stream/gust/config"
)

const (
	// maxMembers bounds the users whose groups are remembered.
	maxMembers = 4096
	// lookupTimeout bounds one question to the system.
	lookupTimeout = 10 * time.Second
)

// Mapping finds the groups of users. It is safe for concurrent use.
type Mapping struct {
	fixed config.Conf // nil asks the system
	keep  time.Duration

	mu    sync.Mutex
	known map[string][]string // guarded by mu
	since time.Time           // of known; guarded by mu
}

// New returns the Mapping that a conf describes.
func New(conf config.Conf) *Mapping {
	g := &Mapping{keep: time.Duration(conf.Int(config.StormGroupMappingServiceCacheDurationSecs, 120)) * time.Second}
	if strings.HasSuffix(conf.String(config.StormGroupMappingService, ""), ".FixedGroupsMapping") {
		g.fixed = config.Merge(config.Conf{}, config.Conf(conf.Map(config.StormGroupMappingServiceParams)).Map("storm.fixed.group.mapping"))
	}
	return g
}

// Of returns a user's groups. It asks the program id, as Storm does: a static binary reads /etc/group only, and would miss those of a directory service.
func (g *Mapping) Of(ctx context.Context, name string) []string {
	if g.fixed != nil {
		return g.fixed.Strings(name)
	}
	if strings.Trim(name, "0123456789+ ") == "" {
		return nil // id would take it for the number of another user
	}
	g.mu.Lock()
	if time.Since(g.since) > g.keep || len(g.known) >= maxMembers {
		g.known, g.since = map[string][]string{}, time.Now()
	}
	list, ok := g.known[name]
	g.mu.Unlock()
	if ok {
		return list
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	list = askSystem(ctx, name)
	if ctx.Err() == nil {
		g.mu.Lock()
		g.known[name] = list
		g.mu.Unlock()
	}
	return list
}

// askSystem keeps names with spaces whole. Storm splits them, which makes a member of "domain admins" a member of "admins".
func askSystem(ctx context.Context, name string) []string {
	// The program also fails if only one of the groups has no name, so its output counts and not its status.
	out, _ := exec.CommandContext(ctx, "id", "-Gnz", "--", name).Output()
	if len(out) > 0 {
		return strings.FieldsFunc(string(out), func(c rune) bool { return c == 0 })
	}
	// BusyBox and macOS lack the option -z.
	out, _ = exec.CommandContext(ctx, "id", "-G", "--", name).Output()
	groups := strings.Fields(string(out))
	for i, id := range groups {
		if group, err := user.LookupGroupId(id); err == nil {
			groups[i] = group.Name
		}
	}
	return groups
}
