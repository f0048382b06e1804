// SPDX-License-Identifier: Apache-2.0

// This file keeps the names of earlier releases working.

package roster

import (
	"time"

	"github.com/gust-stream/gust/federation/sites"
)

// Learn is Hear without its notices.
//
// Deprecated: Use [Roster.Hear].
func (r *Roster) Learn(listed sites.Config, from Source, in Introductions) { r.Hear(listed, from, in) }

// Admit is AdmitSite for a site that relies on no name.
//
// Deprecated: Use [Roster.AdmitSite].
func (r *Roster) Admit(listed sites.Config, q JoinRequest, certificate string, now time.Time) (JoinAnswer, error) {
	return r.AdmitSite(listed, nil, q, certificate, now)
}
