// SPDX-License-Identifier: Apache-2.0

// The keys of Storm 2 beside those of Storm 3, since one gust runs both.

package main

import "slices"

// withStorm2 marks the keys that only one release has, and adds those of Storm 2 alone. A key of both keeps only the checks that both
// make, so that a conf stays valid which Storm 2 accepts.
func withStorm2(current, older []key) []key {
	all := slices.Clone(current)
	for i := range all {
		k := &all[i]
		at := slices.IndexFunc(older, k.sameRow)
		if at < 0 {
			k.only = 3
			continue
		}
		k.older = older[at].Default
		k.Checks = slices.DeleteFunc(slices.Clone(k.Checks), func(c check) bool {
			return !slices.ContainsFunc(older[at].Checks, func(old check) bool { return old.Is == c.Is })
		})
	}
	for _, k := range older {
		if !slices.ContainsFunc(current, k.sameRow) {
			k.only = 2
			all = append(all, k)
		}
	}
	return all
}

func (k key) sameRow(other key) bool { return k.Key == other.Key && k.Class == other.Class }
