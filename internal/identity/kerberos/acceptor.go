// SPDX-License-Identifier: Apache-2.0

// This file checks the tickets that clients present to a server.

package kerberos

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/flags"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/types"

	"github.com/gust-stream/gust/internal/identity/jaas"
)

// MaxTokenBytes limits a client's token. Active Directory's tickets list the user's groups, and have up to 48,000 bytes.
const MaxTokenBytes = 64 << 10

// Acceptor is the identity of a server. It is safe for use by several goroutines.
//
// A client sends a ticket, which the KDC has encrypted with the server's key, and an authenticator, which the client has encrypted with
// the session key in that ticket. Only the ticket says who the client is. The authenticator proves that the client has the session key
// now, so it must be recent and must not have been seen before. It is recorded last, so that only real clients take up memory.
type Acceptor struct {
	settings *settings
	keytab   *keytabFile
	server   name // a pattern
	now      func() time.Time
	replays  replayCache
}

// NewAcceptor accepts tickets for a principal with the keys in a keytab, and uses the default settings of Kerberos. The principal may
// lack the realm. "*" stands for all principals in the keytab, and "HTTP/*" for all of that service.
func NewAcceptor(keytab, principal string) (*Acceptor, error) {
	return newAcceptor(keytab, principal, defaultSettings())
}

// AcceptorFor is [NewAcceptor] for the keyTab and principal of a Krb5LoginModule. It also applies clockskew and permitted_enctypes of the
// Kerberos configuration. krb5conf is as for [NewLogin].
func AcceptorFor(entry jaas.Entry, krb5conf string) (*Acceptor, error) {
	s, err := readSettings(krb5conf)
	if err != nil {
		return nil, err
	}
	if entry.Options["keyTab"] == "" && !entry.Bool("useKeyTab") {
		return nil, errors.New("a Kerberos server needs useKeyTab=true and keyTab in its JAAS section")
	}
	return newAcceptor(entry.Options["keyTab"], entry.Options["principal"], s)
}

func newAcceptor(keytab, principal string, s *settings) (*Acceptor, error) {
	if principal == "" {
		return nil, errors.New("a Kerberos server needs a principal, such as storm/host.example.com@EXAMPLE.COM")
	}
	a := &Acceptor{settings: s, keytab: openKeytab(keytab, s), server: parseName(principal), now: time.Now}
	if _, err := a.keytab.keysOf(a.server, s); err != nil {
		return nil, err
	}
	return a, nil
}

// Realm returns the default realm of the Kerberos configuration, or without one the realm of the server's key.
func (a *Acceptor) Realm() string {
	realm := a.settings.option("default_realm")
	if keys, err := a.keytab.keysOf(a.server, a.settings); err == nil {
		return cmp.Or(realm, keys[0].owner.realm)
	}
	return realm
}

// accepted is the result of a valid token.
type accepted struct {
	client  string
	session session
	// reply proves the server's identity. It is nil unless the client has asked for mutual authentication.
	reply []byte
}

// accept checks the first token of a client.
func (a *Acceptor) accept(token []byte) (_ accepted, err error) {
	defer contain(&err)
	if len(token) > MaxTokenBytes {
		return accepted{}, fmt.Errorf("the Kerberos token has more than %d bytes", MaxTokenBytes)
	}
	message, err := unframe(token, idAPRequest)
	if err != nil {
		return accepted{}, err
	}
	var request apRequest
	if err := decode(message, tagAPRequest, &request); err != nil {
		return accepted{}, err
	}
	part, err := a.openTicket(request.Ticket.Bytes)
	if err != nil {
		return accepted{}, err
	}
	client, now := name{part.Client.NameString, part.Realm}, a.now()
	plain, err := decrypt(request.Authenticator.Cipher, part.Key, keyusage.AP_REQ_AUTHENTICATOR)
	if err != nil {
		return accepted{}, errors.New("the authenticator does not belong to the ticket")
	}
	var proof types.Authenticator
	if err := decode(plain, tagAuthenticator, &proof); err != nil {
		return accepted{}, err
	}
	if err := a.check(client, part, proof, now); err != nil {
		return accepted{}, err
	}
	// Without mutual authentication the server has no way to choose a key or a sequence number, so it always takes the client's.
	result := accepted{client: client.String(), session: session{key: part.Key, sequence: uint32(proof.SeqNumber), acceptor: true}}
	if len(proof.SubKey.KeyValue) > 0 {
		result.session.key = proof.SubKey
	}
	if err := a.settings.checkType("the session key of "+result.client, result.session.key.KeyType); err != nil {
		return accepted{}, err
	}
	made := proof.CTime.Add(time.Duration(proof.Cusec) * time.Microsecond)
	if !a.replays.add(sightingOf(request.Authenticator.Cipher, part.Key.KeyValue, result.client, made), now.Add(-a.settings.skew)) {
		return accepted{}, fmt.Errorf("the authenticator of %s is a replay; a client must make a new token for each attempt", client)
	}
	sum := proof.Cksum.Checksum
	if request.Options.At(flags.APOptionMutualRequired) == 1 ||
		proof.Cksum.CksumType == gssChecksumType && len(sum) >= 24 && binary.LittleEndian.Uint32(sum[20:])&gssMutual != 0 {
		result.reply, err = mutualReply(proof, part.Key)
	}
	return result, err
}

// openTicket decrypts a ticket. It tries every version of the key, because Active Directory's version numbers often differ from a keytab's.
// As in Java, the ticket may be for an alias, which is another name with the same key. The name is not encrypted, so it proves nothing.
func (a *Acceptor) openTicket(encoded []byte) (part ticketPart, err error) {
	var sealed sealedTicket
	if err := decode(encoded, tagTicket, &sealed); err != nil {
		return part, err
	}
	keys, err := a.keytab.keysOf(a.server, a.settings)
	if err != nil {
		return part, err
	}
	server := name{sealed.Server.NameString, sealed.Realm}
	for _, k := range keys {
		if k.KeyType != sealed.Part.EType || !k.owner.matches(name{k.owner.parts, server.realm}) {
			continue
		}
		if plain, err := decrypt(sealed.Part.Cipher, k.EncryptionKey, keyusage.KDC_REP_TICKET); err == nil {
			err = decode(plain, tagTicketPart, &part)
			return part, err
		}
	}
	named := slices.DeleteFunc(slices.Clone(keys), func(k key) bool { return !k.owner.matches(server) })
	if len(named) == 0 {
		return part, fmt.Errorf("the ticket is for %.200q, but this server is %s; check the host name, the service name and the realm that the client uses",
			server.String(), owners(keys))
	}
	if err := a.settings.checkType("the ticket for "+named[0].owner.String(), sealed.Part.EType); err != nil {
		return part, err
	}
	return part, fmt.Errorf("no key in the server's keytab decrypts the ticket, which has key version %d and encryption type %d, while the keytab's "+
		"newest version is %d; run kinit if the ticket is older, and otherwise export the keytab of %s again",
		sealed.Part.KVNO, sealed.Part.EType, named[0].version, named[0].owner)
}

// check compares a ticket with its authenticator and with the time.
func (a *Acceptor) check(client name, part ticketPart, proof types.Authenticator, now time.Time) error {
	skew := a.settings.skew
	switch offset := now.Sub(proof.CTime).Abs(); {
	case len(client.parts) == 0 || client.parts[0] == "" || client.parts[0] == "WELLKNOWN" || strings.ContainsFunc(client.String(), unicode.IsControl):
		return fmt.Errorf("the ticket of %q is anonymous, or its name is not valid", client.String())
	case !client.equal(name{proof.CName.NameString, proof.CRealm}):
		return fmt.Errorf("the authenticator names another client than the ticket of %s", client)
	case offset > skew || proof.Cusec < 0 || proof.Cusec > 999_999:
		return fmt.Errorf("clock skew: the clock of %s differs from the server's by %v, and the limit is %v; synchronize the clocks",
			client, offset.Round(time.Second), skew)
	case now.Sub(part.End) > skew:
		return fmt.Errorf("the ticket of %s expired at %s; run kinit", client, part.End.UTC().Format(time.RFC3339))
	case part.Flags.At(flags.Invalid) == 1 || cmp.Or(part.Start, part.AuthTime).Sub(now) > skew:
		return fmt.Errorf("the ticket of %s is not valid yet; synchronize the clocks of the server and the KDC", client)
	}
	return nil
}

// mutualReply makes the AP-REP token, which returns the authenticator's time under the session key.
func mutualReply(proof types.Authenticator, key types.EncryptionKey) ([]byte, error) {
	part, err := seal(tagAPReplyPart, apReplyPart{proof.CTime.UTC(), proof.Cusec, int64(uint32(proof.SeqNumber))}, key, keyusage.AP_REP_ENCPART)
	if err != nil {
		return nil, err
	}
	message, err := encode(tagAPReply, apReply{protocolVersion, tagAPReply, part})
	return frame(idAPReply, message), err
}
