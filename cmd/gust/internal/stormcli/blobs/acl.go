// SPDX-License-Identifier: Apache-2.0

// This file reads and prints access control lists in Storm's notation.

package blobs

import (
	"fmt"
	"strings"

	"github.com/gust-stream/gust/thrift/storm"
)

// rights has the letter of each access bit, from the lowest: read, write, admin.
const rights = "rwa"

// ParseACL reads entries that are separated by commas: u:NAME:RIGHTS or NAME:RIGHTS for a user, and o::RIGHTS or RIGHTS for everybody.
// The empty text is the empty list.
func ParseACL(text string) ([]*storm.AccessControl, error) {
	acl := []*storm.AccessControl{}
	for entry := range strings.SplitSeq(text, ",") {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}
		parsed, ok := parseEntry(entry)
		if !ok {
			return nil, fmt.Errorf("%q is not an ACL entry: want u:NAME:RIGHTS or o::RIGHTS, where RIGHTS consists of r, w, a and -", entry)
		}
		acl = append(acl, parsed)
	}
	return acl, nil
}

func parseEntry(entry string) (*storm.AccessControl, bool) {
	parts := strings.Split(entry, ":")
	switch len(parts) {
	case 1:
		parts = []string{"o", "", parts[0]}
	case 2:
		parts = []string{"u", parts[0], parts[1]}
	}
	if len(parts) != 3 || parts[2] == "" || strings.Trim(parts[2], rights+"-") != "" {
		return nil, false
	}
	parsed := &storm.AccessControl{Name: &parts[1]}
	switch kind := strings.ToLower(parts[0]); {
	case kind == "o" || kind == "other":
		parsed.Type = storm.AccessControlType_OTHER
	case (kind == "u" || kind == "user") && parts[1] != "":
		parsed.Type = storm.AccessControlType_USER
	default:
		return nil, false
	}
	for bit, letter := range rights {
		if strings.ContainsRune(parts[2], letter) {
			parsed.Access |= 1 << bit
		}
	}
	return parsed, true
}

// FormatACL returns each entry in the form u:alice:rw-.
func FormatACL(acl []*storm.AccessControl) []string {
	entries := make([]string, len(acl))
	for i, entry := range acl {
		kind, granted := "u", []byte("---")
		if entry.Type == storm.AccessControlType_OTHER {
			kind = "o"
		}
		for bit := range len(rights) {
			if entry.Access&(1<<bit) != 0 {
				granted[bit] = rights[bit]
			}
		}
		entries[i] = kind + ":" + entry.GetName() + ":" + string(granted)
	}
	return entries
}
