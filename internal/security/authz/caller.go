// SPDX-License-Identifier: Apache-2.0

// This file defines the caller of a request, and what the Gate leaves in its context.

package authz

import (
	"context"
	"fmt"
	"slices"
)

// Caller is who makes a request. User and Principal are empty for a caller who is not authenticated.
type Caller struct {
	// User is the local name of Principal. With impersonation, both describe the impersonated user.
	User, Principal string
	// RealUser and RealPrincipal describe the impersonator, and are empty if there is none.
	RealUser, RealPrincipal string
	// Host is the address that the request comes from.
	Host string
	// Topology is the id in the caller's worker token, if it has logged in with one.
	Topology string
}

// String names the caller in a refusal.
func (c Caller) String() string {
	switch {
	case c.User == "":
		return "an unauthenticated caller"
	case c.RealUser != "":
		return fmt.Sprintf("user %q (impersonated by %q)", c.User, c.RealUser)
	case c.Topology != "":
		return fmt.Sprintf("user %q (a worker of %s)", c.User, c.Topology)
	}
	return fmt.Sprintf("user %q", c.User)
}

// among reports whether a list has the caller's user or principal.
func (c Caller) among(names []string) bool {
	return c.User != "" && (slices.Contains(names, c.User) || slices.Contains(names, c.Principal))
}

// call is what the Gate knows about a request.
type call struct {
	caller Caller
	rule   Rule
	// pinned is true for a call about a topology. checked is then its id, or "" if there was no such topology.
	pinned  bool
	checked string
}

type callKey struct{}

func callOf(ctx context.Context) call {
	if c, ok := ctx.Value(callKey{}).(*call); ok {
		return *c
	}
	return call{}
}

// CallerOf returns the caller of a request that has passed the Gate, and otherwise the zero Caller.
func CallerOf(ctx context.Context) Caller { return callOf(ctx).caller }

// WithCaller returns the context of a request that has arrived by another way than Thrift.
func WithCaller(ctx context.Context, c Caller, rule Rule) context.Context {
	return context.WithValue(ctx, callKey{}, &call{caller: c, rule: rule})
}

// Checked returns the id of the topology for which the Gate has allowed a call, which is "" if it found none. pinned is false if the
// call has not passed a Gate or is not about a topology.
func Checked(ctx context.Context) (id string, pinned bool) {
	c := callOf(ctx)
	return c.checked, c.pinned
}

// Admits reports whether a handler may act on the topology that it has found. If not, it must treat the topology as unknown.
func Admits(ctx context.Context, id string) bool {
	checked, pinned := Checked(ctx)
	return !pinned || checked == id
}
