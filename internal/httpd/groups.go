// SPDX-License-Identifier: Apache-2.0

// This file finds the groups of a user, as storm.group.mapping.service says.

package httpd

import (
	"context"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/gust-stream/gust/config"
)

// mostMembers bounds the users whose groups are remembered.
const mostMembers = 4096

type groups struct {
	fixed config.Conf // nil asks the system
	keep  time.Duration

	mu    sync.Mutex
	known map[string][]string // guarded by mu
	since time.Time           // of known; guarded by mu
}

func readGroups(conf config.Conf) *groups {
	g := &groups{keep: time.Duration(conf.Int(config.StormGroupMappingServiceCacheDurationSecs, 120)) * time.Second}
	if strings.HasSuffix(conf.String(config.StormGroupMappingService, ""), ".FixedGroupsMapping") {
		g.fixed = config.Merge(config.Conf{}, config.Conf(conf.Map(config.StormGroupMappingServiceParams)).Map("storm.fixed.group.mapping"))
	}
	return g
}

// of asks the program id, as Storm does: a static binary reads /etc/group only, and would miss those of a directory service.
func (g *groups) of(ctx context.Context, user string) []string {
	if g.fixed != nil {
		return g.fixed.Strings(user)
	}
	if strings.Trim(user, "0123456789+ ") == "" {
		return nil // id would take it for the number of another user
	}
	g.mu.Lock()
	if time.Since(g.since) > g.keep || len(g.known) >= mostMembers {
		g.known, g.since = map[string][]string{}, time.Now()
	}
	list, ok := g.known[user]
	g.mu.Unlock()
	if ok {
		return list
	}
	ctx, cancel := context.WithTimeout(ctx, DefaultTimeout)
	defer cancel()
	out, _ := exec.CommandContext(ctx, "id", "-Gn", "--", user).Output() //nolint:gosec // one argument, no shell; an unknown user has no groups
	if list = strings.Fields(string(out)); ctx.Err() == nil {
		g.mu.Lock()
		g.known[user] = list
		g.mu.Unlock()
	}
	return list
}
