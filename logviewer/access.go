// SPDX-License-Identifier: Apache-2.0

// This file decides who may read what, and opens it for him.

package logviewer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
)

const maxNoteBytes = 64 << 10

// notes are what a supervisor writes into worker.yaml. The worker can change them, and so give away its own logs, no more.
type notes struct {
	WorkerID string   `yaml:"worker-id"`
	Users    []string `yaml:"logs.users"`
	Groups   []string `yaml:"logs.groups"`
}

func (f directory) notes() (n notes, err error) {
	file, _, err := f.open("worker.yaml")
	if err != nil {
		return notes{}, err
	}
	defer file.Close() //nolint:errcheck // only read from
	text, err := io.ReadAll(io.LimitReader(file, maxNoteBytes+1))
	if err != nil || len(text) > maxNoteBytes || yaml.Unmarshal(text, &n) != nil { // cut off, annabel would be ann
		return notes{}, errors.New("worker.yaml cannot be read")
	}
	return n, nil
}

func (s *Server) isAdmin(ctx context.Context) bool {
	conf := s.cfg.conf
	return s.cfg.HTTP.Login == nil || httpd.CallerOf(ctx).Among(conf.Strings(config.NimbusAdmins), conf.Strings(config.NimbusAdminsGroups))
}

// admit refuses who may not read a slot's files. Without notes there is, as in Storm, no such slot for him.
func (s *Server) admit(ctx context.Context, f directory) error {
	conf, caller := s.cfg.conf, httpd.CallerOf(ctx)
	if s.isAdmin(ctx) || caller.Among(conf.Strings(config.LogsUsers), conf.Strings(config.LogsGroups)) {
		return nil
	}
	n, err := f.notes()
	if errors.Is(err, fs.ErrNotExist) || caller.Among(n.Users, n.Groups) {
		return err
	}
	return forbidden(ctx)
}

func forbidden(ctx context.Context) error {
	return refuse(http.StatusForbidden, "User %s is not authorized.", httpd.CallerOf(ctx).Name)
}

// place names a file: ID/PORT/worker.log, or a daemon's log.
type place struct {
	file   string
	daemon bool
}

func placeOf(query url.Values, daemon bool) place {
	p := place{query.Get("file"), daemon}
	// Storm decodes the name twice, so some clients encode it twice. An id with a percent sign forbids doing that always.
	if again, err := url.QueryUnescape(p.file); err == nil && !strings.Contains(p.file, "/") {
		p.file = again
	}
	return p
}

// open opens a file for the caller. That he may not is found before whether it is there.
func (s *Server) open(ctx context.Context, p place) (*logFile, error) {
	names := strings.Split(p.file, "/")
	var top directory
	var err error
	switch {
	case p.daemon && !s.isAdmin(ctx):
		return nil, forbidden(ctx)
	case p.daemon && len(names) == 1:
		top, err = openDirectory(s.cfg.daemons)
	case !p.daemon && len(names) >= 3:
		top, err = s.openSlot(ctx, names[0], names[1])
		names = names[2:]
	default:
		return nil, fs.ErrNotExist
	}
	if err != nil {
		return nil, err
	}
	defer top.close()
	dir, err := top.below(names[:len(names)-1]...)
	if err != nil {
		return nil, err
	}
	defer dir.close()
	return s.openIn(dir, p)
}

func (s *Server) openSlot(ctx context.Context, topology, port string) (directory, error) {
	f, err := openDirectory(s.cfg.layout.Artifacts, topology, port)
	if err != nil {
		return directory{}, fmt.Errorf("open the worker's log directory: %w", err)
	}
	if err := s.admit(ctx, f); err != nil {
		f.close()
		return directory{}, err
	}
	return f, nil
}

// eachAllowed is eachSlot for those that the caller may read.
func (s *Server) eachAllowed(ctx context.Context, topology, port string, visit func(slot) error) error {
	return eachSlot(s.cfg.layout.Artifacts, topology, port, func(one slot) error {
		if s.admit(ctx, one.directory) != nil {
			return ctx.Err()
		}
		return visit(one)
	})
}
