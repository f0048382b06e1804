// SPDX-License-Identifier: Apache-2.0

// Package sitestore holds the znodes through which a site's gateway, Nimbus and supervisors coordinate their work with other
// sites. Sites share no cluster state, so all these znodes are local to one site. Storm has no counterpart.
//
// Nimbus writes the records of multi-site topologies and the list of keyed states that the site holds. The gateway writes
// everything else. See docs/internals/federation.md.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package sitestore
