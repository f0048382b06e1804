// SPDX-License-Identifier: Apache-2.0

// Package audit writes a daemon's audit log, which has one JSON object for each request that was allowed or refused.
//
// Callers control how many requests arrive, so the log limits what they can make it write. Entries are sorted into changes, refusals
// and routine requests, and each class counts in periods of its own. The first entry of a kind is written at once, and its repetitions
// are written as one line with a count when the period ends. Each user has a quota of kinds for a period, and all unauthenticated
// callers share one, so a flood hides nothing that another user does. Entries beyond a quota are only counted.
//
// Lines are not synced. A crash loses the counts of the current periods, and a power loss can lose the last lines.
package audit
