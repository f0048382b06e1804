// SPDX-License-Identifier: Apache-2.0

// Package stream has named streams: rows that one site publishes and others subscribe to under its grants, without sharing a topology.
//
// A Hub, part of the gateway, keeps a site's streams and leads to those of other sites. A Client reaches it from inside the site;
// NewSpout and NewBolt make components of that. What is computed for a subscriber is in package query. Storm has nothing like it, and
// these are not the streams between a topology's components. DESIGN.md has the flow, docs/multi-site/named-streams.md is for users.
package stream
