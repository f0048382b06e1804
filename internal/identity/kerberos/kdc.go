// SPDX-License-Identifier: Apache-2.0

// This file obtains tickets from a KDC, and explains its refusals.

package kerberos

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/flags"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/patype"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

const maxReferrals = 8

// ticket is a ticket with what its client knows about it. It never changes.
type ticket struct {
	client, server name
	encoded        []byte
	key            types.EncryptionKey
	// refresh is when the ticket should be replaced.
	refresh, end, renewUntil time.Time
}

func halfway(start, end time.Time) time.Time { return start.Add(end.Sub(start) / 2) }

// random30 returns a nonce or a sequence number. It is positive and leaves room to count, since some peers read it as a signed number.
func random30() int {
	var b [4]byte
	_, _ = rand.Read(b[:]) // it never fails
	return int(binary.BigEndian.Uint32(b[:])>>2) | 1
}

// present encodes an AP-REQ, which is the ticket and an authenticator that proves that the client has its key.
func (t *ticket) present(proof types.Authenticator, now time.Time, usage uint32) ([]byte, error) {
	proof.AVNO, proof.CRealm, proof.CName = protocolVersion, t.client.realm, t.client.wire()
	proof.CTime, proof.Cusec = now.UTC(), now.Nanosecond()/1000
	sealed, err := seal(tagAuthenticator, proof, t.key, usage)
	if err != nil {
		return nil, err
	}
	return encode(tagAPRequest, apRequest{protocolVersion, tagAPRequest, flagBits(), rawField(3, t.encoded), sealed})
}

// kdcClient talks to KDCs. It keeps no state.
type kdcClient struct {
	*settings

	now func() time.Time
}

// logIn obtains a ticket-granting ticket with a client's keys, which have the highest version first.
func (c kdcClient) logIn(ctx context.Context, client name, keys []key) (*ticket, error) {
	request := ticketRequest{tag: tagASRequest, client: client, server: grantingService(client.realm, client.realm), usage: keyusage.AS_REP_ENCPART}
	for _, id := range c.loginTypes {
		if slices.ContainsFunc(keys, func(k key) bool { return k.KeyType == id && k.version == keys[0].version }) {
			request.types = append(request.types, id)
		}
	}
	if len(request.types) == 0 {
		return nil, fmt.Errorf("the keytab has no key of a type in default_tkt_enctypes of %s", c.source)
	}
	for _, k := range keys {
		request.keys = append(request.keys, k.EncryptionKey)
	}
	t, err := c.exchange(ctx, request)
	refusal, refused := errors.AsType[*refusalError](err)
	if !refused || refusal.reply.Code != errorcode.KDC_ERR_PREAUTH_REQUIRED {
		return t, err
	}
	// A keytab may be distributed before the KDC has the new key, so the previous key gets a try too. More tries could lock the account.
	wanted := preauthType(refusal.reply.Data, request.types)
	keys = slices.DeleteFunc(slices.Clone(keys), func(k key) bool { return k.KeyType != wanted })
	for _, k := range keys[:min(2, len(keys))] {
		request.prove = func([]byte) (types.PAData, error) {
			now := c.now().UTC()
			stamp, err := seal(0, types.PAEncTSEnc{PATimestamp: now, PAUSec: now.Nanosecond() / 1000}, k.EncryptionKey, keyusage.AS_REQ_PA_ENC_TIMESTAMP)
			if err != nil {
				return types.PAData{}, err
			}
			value, err := encode(0, stamp)
			return types.PAData{PADataType: patype.PA_ENC_TIMESTAMP, PADataValue: value}, err
		}
		if t, err = c.exchange(ctx, request); !isWrongKey(err) {
			break
		}
	}
	return t, err
}

// preauthType returns the first of the offered encryption types that a KDC's hints name, or else the first of all.
func preauthType(data []byte, offered []int32) int32 {
	var hints []types.PAData
	_, _ = asn1.Unmarshal(data, &hints) // hints that are malformed are missing
	for _, hint := range hints {
		if hint.PADataType != patype.PA_ETYPE_INFO2 {
			continue
		}
		entries, _ := hint.GetETypeInfo2() // likewise
		for _, entry := range entries {
			if slices.Contains(offered, entry.EType) {
				return entry.EType
			}
		}
	}
	return offered[0]
}

// serviceTicket obtains a ticket for a server. If that is in another realm, each KDC on the way issues a ticket for the next.
func (c kdcClient) serviceTicket(ctx context.Context, granting *ticket, server name) (*ticket, error) {
	for range maxReferrals {
		realm, wanted := granting.server.grants(), server
		if realm != server.realm {
			wanted = grantingService(server.realm, realm)
		}
		t, err := c.redeem(ctx, granting, wanted, flags.Canonicalize)
		if err != nil || t.server.grants() == "" {
			return t, err
		}
		if granting = t; realm == server.realm {
			server.realm = t.server.grants()
		}
	}
	return nil, fmt.Errorf("the KDCs refer to each other more than %d times; map the host to its realm in [domain_realm] of %s", maxReferrals, c.source)
}

// redeem asks for a ticket with a ticket-granting ticket. option is one of the request's flags.
func (c kdcClient) redeem(ctx context.Context, granting *ticket, server name, option int) (*ticket, error) {
	return c.exchange(ctx, ticketRequest{
		tag: tagTGSRequest, client: granting.client, server: server, options: []int{option}, types: c.serviceTypes,
		keys: []types.EncryptionKey{granting.key}, usage: keyusage.TGS_REP_ENCPART_SESSION_KEY,
		prove: func(body []byte) (types.PAData, error) {
			sum, err := checksum(body, granting.key, keyusage.TGS_REQ_PA_TGS_REQ_AP_REQ_AUTHENTICATOR_CHKSUM)
			if err != nil {
				return types.PAData{}, err
			}
			value, err := granting.present(types.Authenticator{Cksum: sum}, c.now(), keyusage.TGS_REQ_PA_TGS_REQ_AP_REQ_AUTHENTICATOR)
			return types.PAData{PADataType: patype.PA_TGS_REQ, PADataValue: value}, err
		},
	})
}

// ticketRequest describes one request to the KDC of the server's realm.
type ticketRequest struct {
	tag            int
	client, server name
	options        []int
	types          []int32
	// prove, unless it is nil, makes the proof of the client's identity for the encoded body of the request.
	prove func(body []byte) (types.PAData, error)
	// One of keys decrypts the reply, with this key usage.
	keys  []types.EncryptionKey
	usage uint32
}

func (c kdcClient) exchange(ctx context.Context, r ticketRequest) (*ticket, error) {
	body := kdcRequestBody{
		Options: flagBits(r.options...), Realm: r.server.realm, Server: r.server.wireAsServer(),
		Till: c.now().Add(c.lifetime).UTC(), Nonce: random30(), Types: r.types,
	}
	if r.tag == tagASRequest {
		body.Client = r.client.wire()
	}
	data, err := encode(0, body)
	if err != nil {
		return nil, err
	}
	message := kdcRequest{Version: protocolVersion, Type: r.tag, Body: rawField(4, data)}
	if r.prove != nil {
		proof, err := r.prove(data)
		if err != nil {
			return nil, err
		}
		message.Proof = []types.PAData{proof}
	}
	if data, err = encode(r.tag, message); err != nil {
		return nil, err
	}
	if data, err = c.send(ctx, r.server.realm, data); err != nil {
		return nil, err
	}
	return r.readReply(data, body.Nonce, c.now())
}

// readReply trusts only what the KDC has encrypted for this client, together with the request's nonce.
func (r ticketRequest) readReply(data []byte, nonce int, now time.Time) (*ticket, error) {
	if tagOf(data) == tagError {
		refusal := &refusalError{client: r.client, server: r.server, now: now}
		if err := decode(data, tagError, &refusal.reply); err != nil {
			return nil, err
		}
		return nil, refusal
	}
	var reply kdcReply
	if err := decode(data, r.tag+1, &reply); err != nil {
		return nil, err
	}
	for _, k := range r.keys {
		plain, err := decrypt(reply.Part.Cipher, k, r.usage)
		if err != nil {
			continue
		}
		var part kdcReplyPart
		if err := decode(plain, tagOf(plain), &part); err != nil { // MIT uses one tag for both kinds of reply
			return nil, err
		}
		if part.Nonce != nonce {
			return nil, errors.New("the KDC's reply belongs to another request")
		}
		return &ticket{
			client: r.client, server: name{part.Server.NameString, part.Realm}, encoded: reply.Ticket.Bytes, key: part.Key,
			refresh: halfway(now, part.End), end: part.End, renewUntil: part.RenewUntil,
		}, nil
	}
	return nil, fmt.Errorf("the KDC's reply cannot be decrypted, so %s", outdatedKeytab)
}

const outdatedKeytab = "the keytab does not have the principal's current key; export the keytab again, and compare klist -k with kvno"

// refusalError is the refusal of a KDC.
type refusalError struct {
	reply          errorReply
	client, server name
	now            time.Time
}

func refusedWith(err error, code int32) bool {
	refusal, ok := errors.AsType[*refusalError](err)
	return ok && refusal.reply.Code == code
}

func (e *refusalError) Error() string {
	switch e.reply.Code {
	case errorcode.KDC_ERR_C_PRINCIPAL_UNKNOWN:
		return fmt.Sprintf("the KDC does not know the client %s; check the principal and its realm", e.client)
	case errorcode.KDC_ERR_S_PRINCIPAL_UNKNOWN:
		if realm := e.server.grants(); realm != "" {
			return fmt.Sprintf("the realm %s has no trust with the realm %s; log in to that realm, or correct [domain_realm] and default_realm in krb5.conf",
				e.server.realm, realm)
		}
		return fmt.Sprintf("the KDC does not know the service principal %s; connect by the host name in the server's principal, "+
			"and check serviceName in the JAAS file", e.server)
	case errorcode.KDC_ERR_WRONG_REALM:
		return fmt.Sprintf("the KDC does not serve the realm %s; check the principal's realm, and [realms] in krb5.conf", e.server.realm)
	case errorcode.KDC_ERR_PREAUTH_FAILED:
		return "the KDC refuses the key, so " + outdatedKeytab
	case errorcode.KDC_ERR_ETYPE_NOSUPP:
		return fmt.Sprintf("the KDC has no AES key for %s or for %s, and gust does not support RC4 or DES; %s", e.client, e.server, useAES)
	case errorcode.KRB_AP_ERR_SKEW, errorcode.KRB_AP_ERR_TKT_NYV, errorcode.KDC_ERR_NEVER_VALID:
		return fmt.Sprintf("clock skew: this machine's clock differs from the KDC's by %v; synchronize the clocks", e.now.Sub(e.reply.Time).Abs().Round(time.Second))
	case errorcode.KRB_AP_ERR_TKT_EXPIRED:
		return fmt.Sprintf("the ticket of %s has expired; run kinit", e.client)
	case errorcode.KDC_ERR_CLIENT_REVOKED, errorcode.KDC_ERR_NAME_EXP, errorcode.KDC_ERR_KEY_EXPIRED:
		return fmt.Sprintf("the account %s is disabled or locked, or it or its password has expired; ask the KDC's administrator", e.client)
	}
	return fmt.Sprintf("the KDC refuses with error %d of RFC 4120 %.200q; its log has the reason", e.reply.Code, e.reply.Text)
}
