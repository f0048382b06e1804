// SPDX-License-Identifier: Apache-2.0

// This file answers with how this site sees the others.

package ui

import (
	"context"
	"net/http"
)

// sites is the gateway's last report.
func (s *Server) sites(ctx context.Context, _ *http.Request) (any, error) {
	report, err := s.cluster.SiteReport(ctx)
	if err == nil && report.Site == "" {
		return nil, refuse(http.StatusNotFound, "no gateway has run in this cluster")
	}
	return report, err
}
