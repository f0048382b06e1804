// SPDX-License-Identifier: Apache-2.0

// This file reads from a Redis server or a Redis Cluster. It sends no command that writes.

package redisimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"
)

const (
	// PasswordVariable is the environment variable that redis-cli also takes its password from.
	PasswordVariable = "REDISCLI_AUTH"

	connectTimeout = 10 * time.Second
	commandTimeout = time.Minute
	// pageLength is the number of keys or fields that one command asks for.
	pageLength = 1000
)

// Server is a Redis server, or any node of a Redis Cluster.
type Server struct {
	Address        string
	TLS            bool
	Database       int
	User, Password string
}

// ParseServer reads HOST[:PORT], or a URL of the form redis[s]://[USER@]HOST[:PORT][/DATABASE]. Its errors never repeat the text, which may
// contain a password.
func ParseServer(text string) (Server, error) {
	if !strings.Contains(text, "://") {
		text = "redis://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "redis" && u.Scheme != "rediss" || u.Hostname() == "" || u.RawQuery != "" || u.Fragment != "" {
		return Server{}, errors.New("the address of Redis must be HOST:PORT, or redis://[USER@]HOST[:PORT][/DATABASE] with rediss for TLS")
	}
	if _, given := u.User.Password(); given {
		return Server{}, fmt.Errorf("other users can see a password on the command line; put it into %s, or into a file for --redis-password-file",
			PasswordVariable)
	}
	s := Server{Address: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "6379")), TLS: u.Scheme == "rediss", User: u.User.Username()}
	if s.Database, err = strconv.Atoi(cmp.Or(strings.TrimPrefix(u.Path, "/"), "0")); err != nil || s.Database < 0 {
		return Server{}, errors.New("the path in the address of Redis must be the number of a database")
	}
	return s, nil
}

// with connects to one node for the duration of do.
func (s Server) with(ctx context.Context, node string, do func(redis.Conn) error) error {
	conn, err := redis.DialContext(ctx, "tcp", node, redis.DialUseTLS(s.TLS), redis.DialUsername(s.User), redis.DialPassword(s.Password),
		redis.DialDatabase(s.Database), redis.DialConnectTimeout(connectTimeout), redis.DialReadTimeout(commandTimeout),
		redis.DialWriteTimeout(commandTimeout))
	if err == nil {
		defer func() { _ = conn.Close() }() // nothing was written
		defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
		err = do(conn)
	}
	switch reply, _ := errors.AsType[redis.Error](err); {
	case err == nil || ctx.Err() != nil:
		return cmp.Or(context.Cause(ctx), err)
	case strings.HasPrefix(string(reply), "NOAUTH"):
		return fmt.Errorf("the Redis server %s needs a password; put it into %s, or into a file for --redis-password-file", node, PasswordVariable)
	}
	return fmt.Errorf("copy from the Redis server %s: %w", node, err)
}

// masters returns the addresses of the nodes that have the keys.
func (s Server) masters(ctx context.Context) (nodes []string, err error) {
	err = s.with(ctx, s.Address, func(conn redis.Conn) error {
		ranges, err := redis.Values(conn.Do("CLUSTER", "SLOTS"))
		if reply, refused := errors.AsType[redis.Error](err); refused && standalone(conn, string(reply)) {
			nodes = []string{s.Address}
			return nil
		}
		for _, slots := range ranges {
			node, err := s.masterOf(slots)
			if err != nil {
				return fmt.Errorf("read the answer to CLUSTER SLOTS: %w", err)
			}
			nodes = append(nodes, node)
		}
		return err
	})
	slices.Sort(nodes)
	return slices.Compact(nodes), err
}

// standalone reports whether a server that has refused CLUSTER SLOTS is no node of a cluster.
func standalone(conn redis.Conn, refusal string) bool {
	if info, _ := redis.String(conn.Do("INFO", "cluster")); strings.Contains(info, "cluster_enabled:") { // It may be refused too.
		return strings.Contains(info, "cluster_enabled:0")
	}
	if strings.Contains(refusal, "cluster support disabled") || strings.Contains(refusal, "unknown command") {
		return true
	}
	facts, _ := redis.Values(conn.Do("HELLO", 2)) // Every user may send it. After an error there are no facts.
	return slices.ContainsFunc(facts, func(fact any) bool {
		text, _ := fact.([]byte)
		return string(text) == "standalone"
	})
}

func (s Server) masterOf(slots any) (string, error) {
	var master []any
	var host string
	var port int
	fields, err := redis.Values(slots, nil)
	if err == nil {
		_, err = redis.Scan(fields, nil, nil, &master)
	}
	if err == nil {
		_, err = redis.Scan(master, &host, &port)
	}
	if host == "" { // The node that was asked does not know under which address clients reach it.
		host, _, _ = net.SplitHostPort(s.Address)
	}
	return net.JoinHostPort(host, strconv.Itoa(port)), err
}

// scan runs SCAN or HSCAN to its end. The cursor goes between the arguments before and after it.
func scan(conn redis.Conn, command string, before, after []any, page func([][]byte) error) error {
	for cursor := "0"; ; {
		var items [][]byte
		reply, err := redis.Values(conn.Do(command, slices.Concat(before, []any{cursor}, after, []any{"COUNT", pageLength})...))
		if err == nil {
			_, err = redis.Scan(reply, &cursor, &items)
		}
		if err == nil {
			err = page(items)
		}
		if err != nil || cursor == "0" {
			return err
		}
	}
}

// eachField yields the fields of a hash on a node. It does nothing if node is "", which stands for a hash that does not exist.
func (s Server) eachField(ctx context.Context, node, hash string, yield func(field, value []byte) error) error {
	if node == "" {
		return nil
	}
	return s.with(ctx, node, func(conn redis.Conn) error {
		return scan(conn, "HSCAN", []any{hash}, nil, func(items [][]byte) error {
			for i := 0; i+1 < len(items); i += 2 {
				if err := yield(items[i], items[i+1]); err != nil {
					return fmt.Errorf("the field %.100q of %s: %w", items[i], hash, err)
				}
			}
			return nil
		})
	})
}
