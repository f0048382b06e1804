// SPDX-License-Identifier: Apache-2.0

package jsonform

// This file mirrors the values in interfaces, such as a Result in a map[string]any. Their types are known only when they are written.

import (
	"encoding"
	"errors"
	"reflect"
	"slices"
	"sync"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// errForeign keeps the library's form for a value that hides more than a key can have. It may be anything, such as a connection that is in use.
var errForeign = errors.New("it hides a reference")

// isPlain reports whether a value refers to no other memory than that of its strings.
func isPlain(t *gotype.Type) bool {
	switch t.Kind {
	case gotype.Struct:
		return !slices.ContainsFunc(t.Fields(gotype.Rules{Hidden: true}), func(f gotype.Field) bool { return f.Optional || !isPlain(f.Type) })
	case gotype.List:
		return t.Go.Kind() == reflect.Array && isPlain(t.Elem)
	case gotype.Bytes:
		return t.Go.Kind() == reflect.Array
	case gotype.Bool, gotype.Int, gotype.Uint, gotype.Float, gotype.String, gotype.Time, gotype.Duration:
		return true
	default:
		return false
	}
}

// heldMirrors has the mirror of each type that has been found in an interface.
type heldMirrors struct {
	// found says that the type of the records has an interface. It does not change after that type has been mirrored.
	found bool
	known sync.Map
	// withMethods extends the mirrors to interfaces that have methods.
	withMethods bool
}

// opens reports whether the values in an interface type are mirrored. One with MarshalText selects that method, which its mirror would not.
func (h *heldMirrors) opens(t *gotype.Type) bool {
	if t.Go.NumMethod() == 0 {
		return true
	}
	return h.withMethods && !t.Go.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

func (h *heldMirrors) ofInterface() *mirror {
	if !h.found {
		h.found = true
	}
	return &mirror{reflect.TypeFor[any](), func(dst, src reflect.Value, _ bool) error {
		if src.IsNil() {
			return nil
		}
		t := gotype.Of(src.Elem().Type())
		m := h.of(t)
		shown := reflect.New(m.typeFor(t)).Elem()
		err := m.copy(shown, src.Elem(), true)
		dst.Set(shown)
		return err
	}}
}

func (h *heldMirrors) of(t *gotype.Type) *mirror {
	cached, _ := h.known.Load(t)
	if m, ok := cached.(*mirror); ok {
		return m
	}
	d := newMirrors(true)
	d.held = h
	d.within = true
	m, _ := d.of(t, !needsAddress(t)) // Without a mirror, the library's form stands.
	h.known.Store(t, m)
	return m
}
