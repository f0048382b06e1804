// SPDX-License-Identifier: Apache-2.0

// This file finds and reads the ticket caches that kinit writes. It never changes them.

package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/crypto/cryptobyte"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// ticketCache is the content of a ticket cache.
type ticketCache struct {
	client  name
	tickets []*ticket
}

// find returns the client's ticket for a server that lasts longest, or nil.
func (c *ticketCache) find(server name) (found *ticket) {
	for _, t := range c.tickets {
		if server.matches(t.server) && t.client.equal(c.client) && (found == nil || t.end.After(found.end)) {
			found = t
		}
	}
	return found
}

// cachePath returns the file of a ticket cache. The name "" means the default cache.
func cachePath(cacheName string, s *settings) (string, error) {
	traditional := expandPath("/tmp/krb5cc_%{uid}")
	chosen := cmp.Or(cacheName, os.Getenv("KRB5CCNAME"))
	cacheName = cmp.Or(chosen, expandPath(s.option("default_ccache_name")), traditional)
	kind, path, hasKind := strings.Cut(cacheName, ":")
	switch {
	case !hasKind || strings.Contains(kind, "/"):
		return cacheName, nil
	case strings.EqualFold(kind, "FILE"):
		return path, nil
	case kind == "DIR" && strings.HasPrefix(path, ":"):
		return path[1:], nil
	case kind == "DIR":
		primary, _ := regularfile.ReadAtMost(filepath.Join(path, "primary"), 4096) // without it the first cache is the primary one
		return filepath.Join(path, cmp.Or(strings.TrimSpace(string(primary)), "tkt")), nil
	}
	if _, err := os.Stat(traditional); err == nil && chosen == "" { // where Java looks
		return traditional, nil
	}
	return "", fmt.Errorf("the ticket cache %s is of type %s, and gust reads only files; run export KRB5CCNAME=FILE:%s and then kinit",
		cacheName, kind, traditional)
}

// cacheReader consumes the fields of a cache. After the first field that is cut short, all are zero.
type cacheReader struct {
	rest    cryptobyte.String
	damaged bool
}

func (r *cacheReader) bytes(n int) (b []byte) {
	r.damaged = r.damaged || !r.rest.ReadBytes(&b, n)
	return b
}

func (r *cacheReader) number(size int) (n int) {
	for _, b := range r.bytes(size) {
		n = n<<8 | int(b)
	}
	return n
}

func (r *cacheReader) counted() []byte { return r.bytes(r.number(4)) }

func (r *cacheReader) time() time.Time { return time.Unix(int64(r.number(4)), 0) }

func (r *cacheReader) name() (n name) {
	r.bytes(4) // the type
	parts := r.number(4)
	n.realm = string(r.counted())
	for ; parts > 0 && !r.damaged; parts-- {
		n.parts = append(n.parts, string(r.counted()))
	}
	return n
}

// parseCache reads versions 3 and 4 of MIT's file format.
func parseCache(data []byte) (*ticketCache, error) {
	r := &cacheReader{rest: data}
	version := r.number(2)
	if version == 0x0504 {
		r.bytes(r.number(2)) // the header
	}
	cache := &ticketCache{client: r.name()}
	if r.damaged || version != 0x0503 && version != 0x0504 {
		return nil, errors.New("is not a ticket cache, or is truncated")
	}
	for !r.rest.Empty() {
		t := &ticket{client: r.name(), server: r.name()}
		if version == 0x0503 {
			r.bytes(2) // this version has the key's type twice
		}
		t.key.KeyType, t.key.KeyValue = int32(r.number(2)), r.counted()
		authenticated, start := r.time(), r.time()
		t.end, t.renewUntil = r.time(), r.time()
		r.bytes(5)    // the flags
		for range 2 { // the addresses and the authorization data
			for n := r.number(4); n > 0 && !r.damaged; n-- {
				r.bytes(2)
				r.counted()
			}
		}
		t.encoded = r.counted()
		r.counted() // the second ticket
		if r.damaged {
			break // another program is appending this ticket
		}
		if start.Unix() == 0 {
			start = authenticated
		}
		t.refresh = halfway(start, t.end)
		cache.tickets = append(cache.tickets, t)
	}
	return cache, nil
}
