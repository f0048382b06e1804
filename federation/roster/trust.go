// SPDX-License-Identifier: Apache-2.0

// This file binds the names of peers to the keys that this site's operators have accepted.

package roster

import (
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
)

// Relations has, by the name of a site, what this site relies on it for. Each entry completes the phrase "site NAME is".
type Relations map[string][]string

// Add records that the sites have a role.
func (all Relations) Add(role string, names ...string) {
	for _, name := range names {
		if name != "" && !slices.Contains(all[name], role) {
			all[name] = append(all[name], role)
		}
	}
}

// Of returns the first few roles of a site as a phrase, or "" if nothing relies on its name.
func (all Relations) Of(name string) string {
	const most = 3
	return strings.Join(all[name][:min(len(all[name]), most)], " and ")
}

// AddRelations adds the relations that the roster itself stores.
func (r *Roster) AddRelations(all Relations) {
	all.Add("the holder of a grant", slices.Collect(maps.Keys(r.Grants))...)
	all.Add("the publisher of a stream that this site reads", r.Publishers...)
}

// IsNewPublisher reports whether AddPublisher would change the roster. Only the name of a peer counts, so that a typing error reserves none.
func (r *Roster) IsNewPublisher(listed sites.Config, name string) bool {
	_, inFile := listed.Peers[name]
	_, isMember := r.Members[name]
	isPeer := inFile || isMember
	return isPeer && !slices.Contains(r.Publishers, name)
}

// AddPublisher records that a client of this site subscribes to a stream of a peer.
func (r *Roster) AddPublisher(listed sites.Config, name string) {
	if r.IsNewPublisher(listed, name) {
		r.Publishers = append(r.Publishers, name)
		slices.Sort(r.Publishers)
	}
}

// FingerprintOf returns the fingerprint of the first certificate of a PEM text, or "" if there is none.
func FingerprintOf(text string) string {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return ""
	}
	return sites.Fingerprint(&x509.Certificate{Raw: block.Bytes}) // Parsing it would take most of the time of Apply.
}

// ParseFingerprint returns the digits of a fingerprint that an operator has pasted, in lower case. It ignores the punctuation around them,
// and the colons and white space with which other tools divide them.
func ParseFingerprint(text string) (string, error) {
	const maxDigits = 2 * sha256.Size
	digits := strings.ToLower(strings.Join(strings.Fields(text), ""))
	digits = strings.ReplaceAll(strings.TrimFunc(digits, unicode.IsPunct), ":", "")
	isHex := strings.Trim(digits, "0123456789abcdef") == ""
	if !isHex || len(digits) < sites.FingerprintDigits || len(digits) > maxDigits {
		return "", fmt.Errorf("this is not a fingerprint, which has at least %d digits and at most %d, each 0-9 or a-f; "+
			"copy it again from the first line of gust site ls in that site", sites.FingerprintDigits, maxDigits)
	}
	return digits, nil
}

// key identifies the holder of a name. It stays the same when the member itself replaces its certificate.
func (m Member) key() string { return cmp.Or(m.FirstKey, FingerprintOf(m.Certificate)) }

// IsBound reports whether Bind has run. Until then the roster is that of gust 0.4.0, in which all members count as accepted.
func (r *Roster) IsBound() bool { return r.Self.Name != "" }

// isUnaccepted reports whether a name belongs to a member for whose key only another site vouches.
func (r *Roster) isUnaccepted(name string) bool {
	return r.IsBound() && r.Members[name].Introducer != ""
}

// Bind accepts the present keys of the introduced members on which the site relies, so that a federation of gust 0.4.0 keeps working. It does
// that only once, and the gateway lets nobody in before.
func (r *Roster) Bind(listed sites.Config, relations Relations) (notices []Notice) {
	if r.IsBound() {
		return nil
	}
	r.Self.Name = listed.Name
	for _, name := range slices.Sorted(maps.Keys(r.Members)) {
		m := r.Members[name]
		_, inFile := listed.Peers[name]
		if m.Introducer == "" || inFile || relations.Of(name) == "" {
			continue
		}
		why := fmt.Sprintf("site %s, which site %s has introduced, is %s, so its present certificate %s is accepted; compare it with gust site ls there",
			name, m.Introducer, relations.Of(name), m.shortFingerprint())
		notices = append(notices, Notice{Kind: Accepted, Sites: []string{name}, Why: why})
		r.accept(name)
	}
	return notices
}

func (m Member) shortFingerprint() string {
	return sites.ShortFingerprint(FingerprintOf(m.Certificate))
}

func (r *Roster) accept(name string) {
	m := r.Members[name]
	m.Introducer = ""
	m.Via = nil
	r.Members[name] = m
}

// Accept records that an operator has compared a member's certificate with the fingerprint that its site shows.
func (r *Roster) Accept(listed sites.Config, name, fingerprint string) error {
	if _, inFile := listed.Peers[name]; inFile {
		return fmt.Errorf("site %s is listed in %s, which names its certificate", name, config.GustFederationPeers)
	}
	m, known := r.Members[name]
	if !known {
		all, _ := r.Apply(listed) // Grants do not matter here.
		return notAPeer(all, name)
	}
	digits, err := ParseFingerprint(fingerprint)
	if err != nil {
		return err
	}
	if !strings.HasPrefix(FingerprintOf(m.Certificate), digits) {
		return &MismatchError{Site: name, Introducer: m.Introducer}
	}
	if r.isUnaccepted(name) { // An unaccepted member may have named another's certificate as its own, and must not stay its holder.
		m.FirstKey = ""
		r.Members[name] = m
	}
	r.accept(name)
	return nil
}

// MismatchError says that a member does not have the certificate that an operator expects.
type MismatchError struct{ Site, Introducer string }

func (e *MismatchError) Error() string {
	if e.Introducer == "" {
		return fmt.Sprintf("site %s has been accepted with another certificate, which no other site can replace; if it has a new key, "+
			"run gust site rm %[1]s and gust site invite --name %[1]s, and have it join with that token", e.Site)
	}
	return fmt.Sprintf("site %s has introduced site %s with another certificate than the one that you named; check that you have copied its fingerprint "+
		"correctly, and if so invite the real site with gust site invite --name %[2]s", e.Introducer, e.Site)
}

// checkName refuses to give a name on which the site relies to a key that no operator has accepted for it. command is what would do so.
func (r *Roster) checkName(name, fingerprint string, relations Relations, command string) error {
	m, known := r.Members[name]
	isAccepted := known && m.Introducer == "" && FingerprintOf(m.Certificate) == fingerprint
	if isAccepted || relations.Of(name) == "" {
		return nil
	}
	return &ReservedError{Site: name, Roles: relations.Of(name), command: command}
}

// ReservedError says that a name needs an operator who gives it out explicitly. Its text does not reveal Roles, because another site reads it.
type ReservedError struct {
	Site, Roles string
	command     string
}

func (e *ReservedError) Error() string {
	return fmt.Sprintf("rights depend on the name %s, so an operator must give it out with %s --name %[1]s", e.Site, e.command)
}

// WasRemoved reports whether a site has been taken out, and has not returned.
func (r *Roster) WasRemoved(name string) bool {
	return slices.ContainsFunc(r.Removed, func(one Removal) bool { return one.Name == name })
}

// isKnownThrough reports whether the introduction of a member has passed a site.
func (m Member) isKnownThrough(site string) bool {
	return m.Introducer == site || slices.Contains(m.Via, site)
}

// KnownThrough returns the sorted names of the members that a removal of a site takes with it.
func (r *Roster) KnownThrough(site string) (names []string) {
	for name, m := range r.Members {
		if name != site && m.isKnownThrough(site) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
