// SPDX-License-Identifier: Apache-2.0

// This file defines the calls by which operators have Nimbus change the roster.

package roster

import (
	"time"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/thrift/extension"
)

// JoinPatience is how long a gateway tries to present an invitation.
const JoinPatience = 30 * time.Second

// InviteOrder asks for an invitation.
type InviteOrder struct {
	Valid time.Duration `json:"valid_ns"`
	// Addresses are this site's. Without them, those of the last invitation or join count, or else the gateway's own.
	Addresses []string      `json:"addresses,omitempty"`
	May       []sites.Grant `json:"may,omitempty"`
	// Name is the name that the other site must have, or "".
	Name string `json:"name,omitempty"`
}

// Invited has a token, and what it says.
type Invited struct {
	Token     string   `json:"token"`
	Addresses []string `json:"addresses"`
	Expires   int64    `json:"expires"`
	// ID names the invitation.
	ID string `json:"id,omitempty"`
}

// JoinOrder asks to join with a token. The other fields are those of InviteOrder.
type JoinOrder struct {
	Token     string        `json:"token"`
	Addresses []string      `json:"addresses,omitempty"`
	May       []sites.Grant `json:"may,omitempty"`
	Name      string        `json:"name,omitempty"`
}

// Joined names the inviting site, and the addresses that it was given.
type Joined struct {
	Inviter   string   `json:"inviter"`
	Addresses []string `json:"addresses"`
}

// Granted describes a peer after a change of its grants.
type Granted struct {
	Grants
	Site string `json:"site"`
	// Introducer is set until the peer is accepted. Fingerprint is empty for a peer in the configuration.
	Introducer  string `json:"introducer,omitempty"`
	Fingerprint string `json:"fingerprint,omitempty"`
}

// RemoveOrder names the site to take out.
type RemoveOrder struct {
	Site string `json:"site"`
}

// Removed describes a removal. The other sites follow it if Everywhere is set, and otherwise only that of the Inviter.
type Removed struct {
	Site       string `json:"site"`
	Inviter    string `json:"inviter,omitempty"`
	Everywhere bool   `json:"everywhere"`
}

// AcceptOrder names an introduced site, and the fingerprint that its certificate must have.
type AcceptOrder struct {
	Site        string `json:"site"`
	Fingerprint string `json:"fingerprint"`
}

// OpenInvitation describes an invitation that has not been used.
type OpenInvitation struct {
	ID      string        `json:"id"`
	For     string        `json:"for,omitempty"`
	May     []sites.Grant `json:"may,omitempty"`
	Expires int64         `json:"expires"`
}

// InvitationsOrder asks for the unused invitations, after withdrawing the one that it names, if any.
type InvitationsOrder struct {
	Withdraw string `json:"withdraw,omitempty"`
}

// AcceptCall returns the call of "gust site accept".
func AcceptCall() extension.Method[AcceptOrder, Granted] {
	return extension.Bind[AcceptOrder, Granted](extension.AcceptSite)
}

// InvitationsCall returns the call of "gust site invitations".
func InvitationsCall() extension.Method[InvitationsOrder, []OpenInvitation] {
	return extension.Bind[InvitationsOrder, []OpenInvitation](extension.Invitations)
}

// CoveredCall returns the call that names the sites that a removal would take with it.
func CoveredCall() extension.Method[RemoveOrder, []string] {
	return extension.Bind[RemoveOrder, []string](extension.GetCoveredSites)
}

// InviteCall returns the call of "gust site invite".
func InviteCall() extension.Method[InviteOrder, Invited] {
	return extension.Bind[InviteOrder, Invited](extension.InviteSite)
}

// JoinCall returns the call of "gust site join". It returns when the inviting site has answered, or after JoinPatience.
func JoinCall() extension.Method[JoinOrder, Joined] {
	return extension.Bind[JoinOrder, Joined](extension.JoinSites)
}

// GrantCall returns the call of "gust site grant".
func GrantCall() extension.Method[GrantChange, Granted] {
	return extension.Bind[GrantChange, Granted](extension.GrantSite)
}

// RemoveCall returns the call of "gust site rm".
func RemoveCall() extension.Method[RemoveOrder, Removed] {
	return extension.Bind[RemoveOrder, Removed](extension.RemoveSite)
}
