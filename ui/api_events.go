// SPDX-License-Identifier: Apache-2.0

// This file answers with what the site decided by itself.

package ui

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/control/update"
)

// events lists those of the site, or of all versions of the topology in the path, which may have ended.
func (s *Server) events(ctx context.Context, r *http.Request) (any, error) {
	text := cmp.Or(r.URL.Query().Get("after"), "0")
	after, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return nil, refuse(http.StatusBadRequest, "after takes the number of an event, not %q", text)
	}
	all, err := s.cluster.Events(ctx)
	if err != nil {
		return nil, err
	}
	if n := len(all); n > 0 && all[n-1].Number < after {
		after = 0 // the log was restarted
	}
	id, list := r.PathValue("id"), []cluster.Event{}
	if strings.Contains(id, "/") {
		if id, _, err = s.topology(ctx, r); err != nil {
			return nil, err
		}
	}
	seen := s.seen(ctx)
	for i := range all {
		if of := all[i].Topology; all[i].Number > after && (id == "" || isVersionOf(of, id)) && (of == "" || seen(of)) {
			list = append(list, all[i])
		}
	}
	return object{"events": list}, nil
}

// isVersionOf reports whether an id belongs to the topology with another id, or with a name.
func isVersionOf(id, topology string) bool {
	name := update.NameOf(id)
	return id == topology || name != "" && (name == topology || name == update.NameOf(topology))
}
