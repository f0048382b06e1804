// SPDX-License-Identifier: Apache-2.0

// This file finds keys in a keytab.

package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

// key is a long-term key of a principal.
type key struct {
	types.EncryptionKey

	owner   name
	version uint32
}

type keytabFile struct{ *watched[[]key] }

// openKeytab reads nothing yet. The path "" means the default keytab.
func openKeytab(path string, s *settings) *keytabFile {
	path = cmp.Or(path, os.Getenv("KRB5_KTNAME"), expandPath(s.option("default_keytab_name")), "/etc/krb5.keytab")
	for _, prefix := range []string{"FILE:", "WRFILE:", "file://", "file:"} {
		path = strings.TrimPrefix(path, prefix)
	}
	return &keytabFile{watch(path, parseKeytab)}
}

// parseKeytab returns the keys with the highest version first.
func parseKeytab(data []byte) (_ *[]key, err error) {
	defer contain(&err)
	var table keytab.Keytab
	if table.Unmarshal(data) != nil { // the library's error quotes the file's bytes, and so its keys
		return nil, errors.New("is not a keytab, or is truncated; check it with klist -k")
	}
	keys := make([]key, len(table.Entries))
	for i, entry := range table.Entries {
		keys[i] = key{entry.Key, name{entry.Principal.Components, entry.Principal.Realm}, entry.KVNO}
	}
	slices.SortStableFunc(keys, func(a, b key) int { return cmp.Compare(b.version, a.version) })
	return &keys, nil
}

// keysOf returns the permitted keys of the principals that fit a pattern, with the highest version first. There is at least one.
func (f *keytabFile) keysOf(pattern name, s *settings) (keys []key, err error) {
	all, err := f.Get()
	if err != nil {
		return nil, fmt.Errorf("read the keytab: %w", err)
	}
	var refused *key
	for i, k := range *all {
		switch {
		case !pattern.matches(k.owner):
		case slices.Contains(s.permitted, k.KeyType):
			keys = append(keys, k)
		case refused == nil:
			refused = &(*all)[i]
		}
	}
	switch {
	case len(keys) > 0:
		return keys, nil
	case refused != nil:
		return nil, s.checkType(fmt.Sprintf("the key of %s in the keytab %s", refused.owner, f.path), refused.KeyType)
	}
	return nil, fmt.Errorf("the keytab %s has no key for %s; it has keys for %s", f.path, pattern, owners(*all))
}

// owners lists the principals of keys, for a message.
func owners(keys []key) string {
	var names []string
	for _, k := range keys {
		if text := k.owner.String(); len(names) < 8 && !slices.Contains(names, text) {
			names = append(names, text)
		}
	}
	return cmp.Or(strings.Join(names, ", "), "no principal")
}
