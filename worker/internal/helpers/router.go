// SPDX-License-Identifier: Apache-2.0

package helpers

// This file routes a task's tuples, and finds its hot keys.

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/topology/scaleout"
)

// counters is the size of the Misra-Gries sketch. It never overcounts a key, and undercounts by at most 1/65 of all tuples.
const counters = 64

// Router routes the tuples of one task. The zero value is ready for use.
type Router struct {
	text   []byte // scratch
	turn   int
	credit float64

	total  int
	hashes []uint32
	counts []counted // parallel to hashes
}

type counted struct {
	n      int
	values []any
	key    []int
}

// Pick counts a tuple and returns the instance that gets it: 0 is the task, and 1 its first helper. key has the indexes of the grouping's
// fields, if there are any.
func (r *Router) Pick(route *scaleout.Route, values []any, key []int) int {
	r.total++
	if len(key) == 0 {
		return r.next(route.Copies + 1)
	}
	r.text = appendKey(r.text[:0], values, key)
	h := hash(r.text)
	r.count(h, values, key)
	switch {
	case route.Copies < 1:
		return 0
	case route.By == scaleout.ByRange:
		return int(uint64(h) * uint64(route.Copies+1) >> 32)
	case !slices.ContainsFunc(route.Keys, func(k scaleout.Key) bool { return k.Hash == h }):
		return 0
	}
	r.credit += route.Keep
	if r.credit >= 1 {
		r.credit--
		return 0
	}
	return 1 + r.next(route.Copies)
}

func (r *Router) next(among int) int {
	r.turn++
	if r.turn >= among {
		r.turn = 0
	}
	return r.turn
}

func (r *Router) count(h uint32, values []any, key []int) {
	if i := slices.Index(r.hashes, h); i >= 0 {
		r.counts[i].n++
		return
	}
	if len(r.hashes) < counters {
		r.hashes, r.counts = append(r.hashes, h), append(r.counts, counted{1, values, key})
		return
	}
	kept := 0
	for i, c := range r.counts {
		c.n--
		if c.n > 0 {
			r.hashes[kept], r.counts[kept] = r.hashes[i], c
			kept++
		}
	}
	r.hashes, r.counts = r.hashes[:kept], r.counts[:kept]
}

// leastSeen is how often a key must occur to be reported. Otherwise the only tuple of a quiet interval would be a hot key.
const leastSeen = 4

// Take returns the number of tuples since the last call, and the keys that had at least 2 % of them.
func (r *Router) Take() (tuples int, keys []scaleout.Key) {
	for i, c := range r.counts {
		if 50*c.n < r.total || c.n < leastSeen {
			continue
		}
		var parts []string
		for _, at := range c.key {
			parts = append(parts, fmt.Sprintf("%.40v", fmt.Sprint(c.values[at])))
		}
		keys = append(keys, scaleout.Key{Hash: r.hashes[i], Text: fmt.Sprintf("%.60s", strings.Join(parts, ",")), Share: float64(c.n) / float64(r.total)})
	}
	slices.SortFunc(keys, func(a, b scaleout.Key) int { return cmp.Or(cmp.Compare(b.Share, a.Share), cmp.Compare(a.Hash, b.Hash)) })
	tuples, r.total, r.hashes, r.counts = r.total, 0, r.hashes[:0], nil
	return tuples, keys
}

// appendKey encodes the key's values. Values that serialization between workers may convert into each other, such as integers of different
// widths, get the same encoding.
func appendKey(b []byte, values []any, key []int) []byte {
	for _, at := range key {
		b = appendValue(b, values[at])
	}
	return b
}

func appendValue(b []byte, value any) []byte {
	if n, ok := whole(value); ok {
		return append(strconv.AppendInt(b, n, 10), ';')
	}
	switch v := value.(type) {
	case string:
		return append(append(strconv.AppendInt(b, int64(len(v)), 10), '"'), v...)
	case []any:
		b = append(b, '[')
		for _, element := range v {
			b = appendValue(b, element)
		}
		return append(b, ']')
	}
	return fmt.Appendf(b, "(%#v)", value)
}

// hash is FNV-1a with its high bits mixed. It differs from the grouping's hash, in which all keys of one task partly agree.
func hash(text []byte) uint32 {
	h := uint64(14695981039346656037)
	for _, b := range text {
		h = (h ^ uint64(b)) * 1099511628211
	}
	return uint32((h ^ h>>32) * 0x9e3779b97f4a7c15 >> 32)
}
