// SPDX-License-Identifier: Apache-2.0

// This file has the rules of invitations, for the site that invites and for the one that joins.

package roster

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/federation/sites"
)

const (
	tokenPrefix    = "gust1-"
	maxToken       = 2000
	maxInvitations = 256
)

// Token is what an operator carries from the inviting site to the new one.
type Token struct {
	Site      string   `json:"site"`
	Addresses []string `json:"at"`
	// Fingerprint is that of the inviting site's certificate.
	Fingerprint string `json:"sha256"`
	Secret      string `json:"secret"`
	// Expires is in milliseconds since 1970. Only the inviting site's clock counts.
	Expires int64 `json:"expires"`
}

// Text returns the token as one word.
func (t Token) Text() string {
	text, _ := json.Marshal(t) // It has only strings and numbers.
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(text)
}

// ParseToken reads the result of Text. It ignores white space, with which mail and terminals break long lines.
func ParseToken(text string) (t Token, err error) {
	encoded, ok := strings.CutPrefix(strings.Join(strings.Fields(text), ""), tokenPrefix)
	if !ok || len(encoded) > maxToken {
		return t, errors.New(`this is not a token of "gust site invite", which begins with ` + tokenPrefix)
	}
	data, err := base64.RawURLEncoding.DecodeString(encoded)
	if err == nil {
		err = json.Unmarshal(data, &t)
	}
	if err != nil || len(t.Addresses) == 0 || errors.Join(sites.CheckName(t.Site), CheckAddresses(t.Addresses)) != nil {
		return Token{}, errors.New("the token is damaged or incomplete; copy it again")
	}
	return t, nil
}

// Invitation is what the inviting site stores of a token.
type Invitation struct {
	// Hash is the SHA-256 hash of the secret.
	Hash    string        `json:"hash"`
	Expires int64         `json:"expires"`
	May     []sites.Grant `json:"may,omitempty"`
	// UsedBy is the site that has joined with it. That site may repeat its request, because the answer can be lost.
	UsedBy string `json:"used_by,omitempty"`
}

func hashOf(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

func checkGrants(may []sites.Grant) error {
	_, err := sites.Config{}.With(sites.Peer{Name: "any", PEM: "any", Grants: may})
	return err
}

// Invite stores the invitation of a token, whose user gets the given grants.
func (r *Roster) Invite(t Token, may []sites.Grant, now time.Time) error {
	if err := errors.Join(CheckAddresses(t.Addresses), checkGrants(may)); err != nil {
		return err
	}
	r.Invitations = slices.DeleteFunc(r.Invitations, func(old Invitation) bool { return old.Expires <= now.UnixMilli() })
	if len(r.Invitations) >= maxInvitations {
		return fmt.Errorf("the site has %d invitations that have not expired, which is the limit", maxInvitations)
	}
	r.Invitations = append(r.Invitations, Invitation{Hash: hashOf(t.Secret), Expires: t.Expires, May: may})
	r.Self.Addresses = t.Addresses
	return nil
}

// Invites reports whether an invitation has not expired.
func (r *Roster) Invites(now time.Time) bool {
	return slices.ContainsFunc(r.Invitations, func(one Invitation) bool { return one.Expires > now.UnixMilli() })
}

// JoinRequest is what the new site's gateway sends to that of the inviting site.
type JoinRequest struct {
	Secret    string   `json:"secret"`
	Name      string   `json:"name"`
	Addresses []string `json:"addresses,omitempty"`
}

// JoinAnswer has the Member.Joined of the new site.
type JoinAnswer struct {
	Joined int64 `json:"joined"`
}

// Admit makes the sender of a request a member, and uses its invitation up. The sender has proved that it has the certificate's key.
func (r *Roster) Admit(listed sites.Config, q JoinRequest, certificate string, now time.Time) (JoinAnswer, error) {
	at := slices.IndexFunc(r.Invitations, func(one Invitation) bool { return one.Hash == hashOf(q.Secret) && one.Expires > now.UnixMilli() })
	if at < 0 {
		return JoinAnswer{}, fmt.Errorf("site %s has no such invitation, or it has expired", listed.Name)
	}
	invitation := &r.Invitations[at]
	if invitation.UsedBy != "" {
		if m := r.Members[q.Name]; invitation.UsedBy == q.Name && m.Certificate == certificate {
			return JoinAnswer{Joined: m.Joined}, nil
		}
		return JoinAnswer{}, errors.New("the invitation has been used")
	}
	m := Member{Name: q.Name, Addresses: q.Addresses, Certificate: certificate, Inviter: listed.Name, Joined: now.UnixMilli()}
	if err := r.welcome(listed, m, invitation.May); err != nil {
		return JoinAnswer{}, err
	}
	invitation.UsedBy = q.Name
	return JoinAnswer{Joined: m.Joined}, nil
}

// welcome adds the site at the other end of an invitation.
func (r *Roster) welcome(listed sites.Config, m Member, may []sites.Grant) error {
	if err := m.check(); err != nil {
		return err
	}
	if leaf, _ := FirstCertificate(m.Certificate); !slices.Contains(leaf.DNSNames, m.Name) {
		return fmt.Errorf("the certificate is not one of site %s", m.Name)
	}
	if err := r.checkUnused(listed, m); err != nil {
		return err
	}
	if err := r.add(m); err != nil {
		return err
	}
	_, err := r.Grant(listed, GrantChange{Site: m.Name, Add: may})
	return err
}

// checkUnused returns an error if a member's name belongs to another site. An empty certificate matches any.
func (r *Roster) checkUnused(listed sites.Config, m Member) error {
	_, inFile := listed.Peers[m.Name]
	old, known := r.Members[m.Name]
	switch {
	case m.Name == listed.Name:
		return fmt.Errorf("both sites have the name %s", m.Name)
	case inFile:
		return fmt.Errorf("site %s already lists a site %s in its configuration", listed.Name, m.Name)
	case known && m.Certificate != "" && old.Certificate != m.Certificate:
		return fmt.Errorf("site %s already has a peer %s with another certificate; if that one is gone, run there: gust site rm %[2]s", listed.Name, m.Name)
	}
	return nil
}

// Joining is a join that an operator has asked for.
type Joining struct {
	Token Token `json:"token"`
	// May is what the inviting site is granted here.
	May []sites.Grant `json:"may,omitempty"`
	// Until is when the gateway gives up, in milliseconds since 1970. Failure is the outcome of its last attempt, and Refused makes that final.
	Until   int64  `json:"until"`
	Failure string `json:"failure,omitempty"`
	Refused bool   `json:"refused,omitempty"`
}

// BeginJoin asks the gateway to present a token. addresses are this site's.
func (r *Roster) BeginJoin(listed sites.Config, j Joining, addresses []string) error {
	if err := errors.Join(CheckAddresses(addresses), checkGrants(j.May), r.checkUnused(listed, Member{Name: j.Token.Site})); err != nil {
		return err
	}
	r.Joining = &j
	r.Self.Addresses = addresses
	return nil
}

// EndJoin adds the inviting site, which has accepted the invitation.
func (r *Roster) EndJoin(listed sites.Config, j Joining, certificate string, answer JoinAnswer) error {
	inviter := r.Members[j.Token.Site]
	inviter.Name = j.Token.Site
	inviter.Addresses = j.Token.Addresses
	inviter.Certificate = certificate
	if err := r.welcome(listed, inviter, j.May); err != nil {
		return err
	}
	r.Self.Inviter = j.Token.Site
	r.Self.Joined = answer.Joined
	if r.Joining != nil && r.Joining.Token.Secret == j.Token.Secret {
		r.Joining = nil
	}
	return nil
}
