// SPDX-License-Identifier: Apache-2.0

// This file checks names and sizes before a request is sent.

package znode

import (
	"errors"
	"fmt"
	"strings"
)

// MaxWrite is the size limit of one write or batch in bytes: ZooKeeper's default jute.maxbuffer, less room for the headers.
const MaxWrite = 0xfffff - 8<<10

// ErrTooLarge reports a write that exceeds MaxWrite and was not sent.
var ErrTooLarge = errors.New("more than the cluster state takes in one write")

// OpCost is the size of an operation in a multi request without its path and data, but with an access list.
const OpCost = 100

// CheckSize refuses a write that is too large. A server would close the connection instead, which fails all other requests in progress.
func CheckSize(node string, size int) error {
	if size > MaxWrite {
		return fmt.Errorf("write %s: %d bytes, at most %d: %w", node, size, MaxWrite, ErrTooLarge)
	}
	return nil
}

// maxName bounds a node's name in bytes. A server closes the connection over a request that is too long, be it a read.
const maxName = 4 << 10

// Child joins a parent path and an untrusted name. A name that would leave the parent, or is too long, is an error.
func Child(dir, name string) (string, error) {
	if len(name) > maxName {
		return "", fmt.Errorf("%.20q... is not a valid name for a child of %s: %d bytes, at most %d", name, dir, len(name), maxName)
	}
	if name == "" || name == "." || name == ".." || strings.ContainsAny(name, "/\x00") {
		return "", fmt.Errorf("%q is not a valid name for a child of %s", name, dir)
	}
	return dir + "/" + name, nil
}
