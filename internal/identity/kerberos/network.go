// SPDX-License-Identifier: Apache-2.0

// This file sends a request to the KDCs of a realm.

package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"
)

const (
	// headStart is how long a KDC has to answer before the next one is asked as well.
	headStart     = time.Second
	maxReplyBytes = 1 << 20
)

// ErrNoKDC is found in the error when no KDC has answered, so that another attempt may succeed.
var ErrNoKDC = errors.New("no KDC")

// endpoint is one way to reach a KDC.
type endpoint struct{ network, address string }

// endpoints lists the KDCs of a realm, first for TCP and then for UDP.
func (s *settings) endpoints(ctx context.Context, realm string) (list []endpoint, err error) {
	var addresses []string
	for address := range strings.FieldsSeq(strings.Join(s.profile["realms "+realm+" kdc"], " ")) {
		if strings.Contains(address, "://") {
			err = fmt.Errorf("the KDC of the realm %s is the proxy %s, which gust cannot use; name a KDC in %s", realm, address, s.source)
			continue
		}
		address = strings.TrimPrefix(strings.TrimPrefix(address, "tcp/"), "udp/")
		if _, _, err := net.SplitHostPort(address); err != nil {
			address = net.JoinHostPort(strings.Trim(address, "[]"), "88")
		}
		addresses = append(addresses, address)
	}
	if len(addresses) == 0 && s.enabled("dns_lookup_kdc") {
		_, records, err := net.DefaultResolver.LookupSRV(ctx, "kerberos", "tcp", realm+".")
		if failure, ok := errors.AsType[*net.DNSError](err); ok && !failure.IsNotFound && len(records) == 0 {
			return nil, fmt.Errorf("%w is known for the realm %q, and DNS fails (%w); add the realm to [realms] in %s", ErrNoKDC, realm, err, s.source)
		}
		if len(records) == 0 {
			_, records, _ = net.DefaultResolver.LookupSRV(ctx, "kerberos", "udp", realm+".") // the lack of records is reported below
		}
		for _, record := range records {
			addresses = append(addresses, net.JoinHostPort(record.Target, strconv.Itoa(int(record.Port))))
		}
	}
	if len(addresses) == 0 {
		if err == nil {
			err = fmt.Errorf("no KDC is known for the realm %q; check the realm's spelling and case, or add it to [realms] in %s", realm, s.source)
		}
		return nil, err
	}
	for _, network := range []string{"tcp", "udp"} {
		for _, address := range addresses {
			if network == "tcp" || s.option("udp_preference_limit") != "1" {
				list = append(list, endpoint{network, address})
			}
		}
	}
	return list, nil
}

// send returns the first answer of a realm's KDCs. It asks the next one when one fails or has used up its head start, so a KDC that is
// down costs at most that long.
func (s *settings) send(ctx context.Context, realm string, request []byte) ([]byte, error) {
	endpoints, err := s.endpoints(ctx, realm)
	if err != nil {
		return nil, err
	}
	type result struct {
		reply []byte
		err   error
	}
	results := make(chan result, len(endpoints))
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var failures []string
	for started := 0; len(failures) < len(endpoints); {
		var next <-chan time.Time
		if started < len(endpoints) {
			e := endpoints[started]
			asking.Go(func() {
				reply, err := e.ask(ctx, request)
				results <- result{reply, err}
			})
			started, next = started+1, time.After(headStart)
		}
		select {
		case r := <-results:
			if r.err == nil {
				return r.reply, nil
			}
			failures = append(failures, r.err.Error())
		case <-next:
		}
	}
	return nil, fmt.Errorf("%w of the realm %s answers (%s); check that one is running, and [realms] in %s",
		ErrNoKDC, realm, strings.Join(failures, "; "), s.source)
}

func (e endpoint) ask(ctx context.Context, request []byte) ([]byte, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, e.network, e.address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()                                          //nolint:errcheck // the exchange is over
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // ends a read that waits
	var reply []byte
	if e.network == "tcp" {
		reply, err = askStream(conn, request)
	} else if _, err = conn.Write(request); err == nil {
		reply = make([]byte, 1<<16)
		var n int
		n, err = conn.Read(reply)
		reply = reply[:n]
	}
	var refusal errorReply
	switch {
	case err != nil && ctx.Err() != nil:
		err = errors.New("no answer in time")
	case err != nil:
	case decode(reply, tagError, &refusal) == nil && (refusal.Code == errorcode.KDC_ERR_SVC_UNAVAILABLE || refusal.Code == errorcode.KRB_ERR_RESPONSE_TOO_BIG):
		err = fmt.Errorf("error %d", refusal.Code)
	default:
		return reply, nil
	}
	return nil, fmt.Errorf("%s %s: %w", e.network, e.address, err)
}

// askStream exchanges messages that are preceded by their length.
func askStream(conn net.Conn, request []byte) ([]byte, error) {
	if _, err := conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(request))), request...)); err != nil {
		return nil, err
	}
	var prefix [4]byte
	if _, err := io.ReadFull(conn, prefix[:]); err != nil {
		return nil, err
	}
	length := int64(binary.BigEndian.Uint32(prefix[:]))
	if length > maxReplyBytes {
		return nil, fmt.Errorf("it announces a reply of %d bytes, so it is not a KDC", length)
	}
	reply, err := io.ReadAll(io.LimitReader(conn, length))
	if err == nil && int64(len(reply)) < length {
		err = io.ErrUnexpectedEOF
	}
	return reply, err
}
