// SPDX-License-Identifier: Apache-2.0

// This file shows a decoded value as JSON.

package javavalue

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/tuple"
)

// maxShownDepth limits the nesting of the nodes that are shown. Indenting JSON costs the square of its depth.
const maxShownDepth = 64

// JSON shows a decoded value in about limit bytes at most, and reports whether that is the whole of it.
//
// An object has its class under "@class". A map whose keys are not all strings is a list of pairs. A shared object is repeated, unless it
// contains itself.
func JSON(value any, limit int) (text json.RawMessage, whole bool) {
	p := printer{limit: limit}
	p.encoder = json.NewEncoder(&p.out)
	p.encoder.SetEscapeHTML(false)
	p.value(value)
	return p.out.Bytes(), !p.cut
}

type printer struct {
	out     bytes.Buffer
	encoder *json.Encoder
	limit   int
	open    []*Node
	cut     bool
}

// fit returns how many of n bytes or items there may be room for.
func (p *printer) fit(n int) int {
	const always = 256 // Short texts, such as keys, would mislead if they were cut.
	return min(n, max(p.limit-p.out.Len(), always))
}

func (p *printer) value(value any) {
	switch v := value.(type) {
	case *Node:
		p.node(v)
		return
	case []byte:
		p.value("0x" + hex.EncodeToString(v[:p.fit(len(v))]))
		return
	case tuple.Char:
		value = string(rune(v))
	case string:
		if n := p.fit(len(v)); n < len(v) {
			value, p.cut = v[:n]+"...", true
		}
	}
	if p.encoder.Encode(value) != nil { // JSON lacks NaN and the infinities.
		p.value(fmt.Sprint(value))
		return
	}
	p.out.Truncate(p.out.Len() - len("\n"))
}

func (p *printer) node(n *Node) {
	switch {
	case slices.Contains(p.open, n):
		p.value("(the enclosing " + n.Class + ")")
		return
	case len(p.open) == maxShownDepth:
		p.cut = true
		p.value("...")
		return
	}
	p.open, p.cut = append(p.open, n), p.cut || n.Partial
	defer func() { p.open = p.open[:len(p.open)-1] }()
	notString := func(key any) bool {
		_, ok := key.(string)
		return !ok
	}
	switch {
	case n.Kind == Simple && len(n.Items) == 1:
		p.value(n.Items[0])
	case n.Kind == Object:
		p.each('{', 1+len(n.Items), '}', func(i int) {
			if i == 0 {
				p.pair("@class", ':', n.Class)
			} else {
				p.pair(n.Keys[i-1], ':', n.Items[i-1])
			}
		})
	case n.Kind != Map:
		p.each('[', len(n.Items), ']', func(i int) { p.value(n.Items[i]) })
	case slices.ContainsFunc(n.Keys[:p.fit(len(n.Keys))], notString):
		p.each('[', len(n.Items), ']', func(i int) {
			p.out.WriteByte('[')
			p.pair(n.Keys[i], ',', n.Items[i])
			p.out.WriteByte(']')
		})
	default:
		p.each('{', len(n.Items), '}', func(i int) { p.pair(n.Keys[i], ':', n.Items[i]) })
	}
}

func (p *printer) pair(key any, separator byte, value any) {
	p.value(key)
	p.out.WriteByte(separator)
	p.value(value)
}

func (p *printer) each(begin byte, count int, end byte, item func(int)) {
	p.out.WriteByte(begin)
	for i := range count {
		if p.out.Len() >= p.limit {
			p.cut = true
			break
		}
		if i > 0 {
			p.out.WriteByte(',')
		}
		item(i)
	}
	p.out.WriteByte(end)
}
