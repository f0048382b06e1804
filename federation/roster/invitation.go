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
	idDigits       = 12
	// withdrawn is the Invitation.UsedBy of one that an operator has withdrawn. It is no valid name, so gust 0.4.0 admits nobody either.
	withdrawn = "(withdrawn)"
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
	// For is the name of the only site that may use it, or "".
	For string `json:"for,omitempty"`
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
	// For is that of the token.
	For string `json:"for,omitempty"`
}

// ID names an invitation to operators.
func (i Invitation) ID() string { return i.Hash[:min(len(i.Hash), idDigits)] }

// ID returns the Invitation.ID of the token.
func (t Token) ID() string { return hashOf(t.Secret)[:idDigits] }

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
	if err := sites.CheckName(t.For); err != nil && t.For != "" {
		return err
	}
	r.Invitations = slices.DeleteFunc(r.Invitations, func(old Invitation) bool { return old.Expires <= now.UnixMilli() })
	if len(r.Invitations) >= maxInvitations {
		return fmt.Errorf("the site has %d invitations that have not expired, which is the limit", maxInvitations)
	}
	r.Invitations = append(r.Invitations, Invitation{Hash: hashOf(t.Secret), Expires: t.Expires, May: may, For: t.For})
	r.Self.Addresses = t.Addresses
	return nil
}

// Unused returns the invitations with which a site can still join.
func (r *Roster) Unused(now time.Time) []Invitation {
	return slices.DeleteFunc(slices.Clone(r.Invitations), func(one Invitation) bool { return one.UsedBy != "" || one.Expires <= now.UnixMilli() })
}

// Withdraw ends an invitation that has not been used. It is kept until it expires, so that the gateway hears and reports an attempt to use it.
func (r *Roster) Withdraw(id string) error {
	at := slices.IndexFunc(r.Invitations, func(one Invitation) bool { return one.ID() == id && one.UsedBy != withdrawn })
	if at < 0 {
		return fmt.Errorf("there is no invitation %.40q", id)
	}
	if user := r.Invitations[at].UsedBy; user != "" {
		return fmt.Errorf("site %s has already joined with that invitation; to take it out, run gust site rm %[1]s", user)
	}
	r.Invitations[at].UsedBy = withdrawn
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

// AdmitSite makes the sender of a request a member, and uses its invitation up. The sender has proved that it has the certificate's key.
func (r *Roster) AdmitSite(listed sites.Config, relations Relations, q JoinRequest, certificate string, now time.Time) (JoinAnswer, error) {
	at := slices.IndexFunc(r.Invitations, func(one Invitation) bool { return one.Hash == hashOf(q.Secret) && one.Expires > now.UnixMilli() })
	if at < 0 {
		return JoinAnswer{}, fmt.Errorf("site %s has no such invitation, or it has expired", listed.Name)
	}
	invitation := &r.Invitations[at]
	if invitation.UsedBy == withdrawn {
		return JoinAnswer{}, errors.New("the invitation has been withdrawn")
	}
	if invitation.UsedBy != "" {
		if m := r.Members[q.Name]; invitation.UsedBy == q.Name && m.Certificate == certificate {
			return JoinAnswer{Joined: m.Joined}, nil
		}
		return JoinAnswer{}, errors.New("the invitation has been used")
	}
	m := Member{Name: q.Name, Addresses: q.Addresses, Certificate: certificate, Inviter: listed.Name, Joined: now.UnixMilli()}
	if invitation.For == "" {
		if err := r.checkName(q.Name, FingerprintOf(certificate), relations, "gust site invite"); err != nil {
			return JoinAnswer{}, err
		}
	} else if invitation.For != q.Name {
		return JoinAnswer{}, fmt.Errorf("the invitation is for site %s", invitation.For)
	}
	if err := r.welcome(listed, m, invitation.May, invitation.For != ""); err != nil {
		return JoinAnswer{}, err
	}
	invitation.UsedBy = q.Name
	return JoinAnswer{Joined: m.Joined}, nil
}

// welcome adds the site at the other end of an invitation. If an operator has named it, it displaces an unaccepted member of that name.
func (r *Roster) welcome(listed sites.Config, m Member, may []sites.Grant, isNamed bool) error {
	if err := m.check(); err != nil {
		return err
	}
	if leaf, _ := FirstCertificate(m.Certificate); !slices.Contains(leaf.DNSNames, m.Name) {
		return fmt.Errorf("the certificate is not one of site %s", m.Name)
	}
	if isNamed && r.isUnaccepted(m.Name) && r.Members[m.Name].Certificate != m.Certificate {
		delete(r.Members, m.Name)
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
	// Name is set if the operator has named the inviting site.
	Name string `json:"name,omitempty"`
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
	if j.Name != "" && j.Name != j.Token.Site {
		return fmt.Errorf("the token is of site %s, and not of %.40q", j.Token.Site, j.Name)
	}
	if j.Token.For != "" && j.Token.For != listed.Name {
		return fmt.Errorf("the token is for site %.40q, and this is site %s", j.Token.For, listed.Name)
	}
	r.Joining = &j
	r.Self.Addresses = addresses
	return nil
}

// CheckInviter refuses a token whose site has chosen a name on which this one relies, unless the operator has given that name too.
func (r *Roster) CheckInviter(j Joining, relations Relations) error {
	if j.Name == j.Token.Site {
		return nil
	}
	return r.checkName(j.Token.Site, j.Token.Fingerprint, relations, "gust site join")
}

// EndJoin adds the inviting site, which has accepted the invitation and passed CheckInviter.
func (r *Roster) EndJoin(listed sites.Config, j Joining, certificate string, answer JoinAnswer) error {
	inviter := Member{Name: j.Token.Site, Addresses: j.Token.Addresses, Certificate: certificate}
	if old := r.Members[inviter.Name]; old.Certificate == certificate {
		inviter.Inviter = old.Inviter
		inviter.Joined = old.Joined
	}
	if err := r.welcome(listed, inviter, j.May, j.Name != ""); err != nil {
		return err
	}
	r.Self.Inviter = j.Token.Site
	r.Self.Joined = answer.Joined
	if r.Joining != nil && r.Joining.Token.Secret == j.Token.Secret {
		r.Joining = nil
	}
	return nil
}
