// SPDX-License-Identifier: Apache-2.0

package jsonform

// This file finds the structs within interfaces that have the methods of an embedded field, their lender. The text that package
// encoding/json writes for them has no trace of the other fields, so the values themselves are searched.

import (
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// maxDepth ends the search of a value that may have a cycle.
const maxDepth = 10000

// lenders searches the records of one type.
type lenders struct {
	// joining mirrors the records, and held the values in their interfaces. joining is nil if the type allows no mirror.
	joining *mirror
	held    heldMirrors
	// routes has the *route of each *gotype.Type.
	routes sync.Map
}

// lendersOf returns nil for a type without an interface.
func lendersOf(t *gotype.Type) *lenders {
	if !reaches(t, func(part *gotype.Type) bool { return part.Kind == gotype.Any }, map[*gotype.Type]bool{}) {
		return nil
	}
	l := &lenders{held: heldMirrors{withMethods: true}}
	d := newMirrors(true)
	d.held = &l.held
	l.joining, _ = d.of(t, true) // Without a mirror, the search reports what is lost.
	return l
}

func writesItself(t *gotype.Type) bool { return t.Writes.JSON || t.Writes.Text }

// writtenFields returns the fields that are not left to a method.
func writtenFields(t *gotype.Type) (fields []gotype.Field) {
	if lender, isJoined := t.ObjectLender(); isJoined {
		fields, _ = fieldsBeside(t, lender) // Fields of one name are returned too.
	} else if !writesItself(t) {
		fields, _ = fieldsOf(t)
	}
	return fields
}

// reaches reports whether a type, or a part of it that is written, is wanted.
func reaches(t *gotype.Type, wanted func(*gotype.Type) bool, seen map[*gotype.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true
	switch {
	case wanted(t):
		return true
	case t.Go.Kind() == reflect.Struct:
		return slices.ContainsFunc(writtenFields(t), func(f gotype.Field) bool { return reaches(f.Type, wanted, seen) })
	}
	return t.Elem != nil && !writesItself(t) && reaches(t.Elem, wanted, seen)
}

// route is what a search needs to know of a type.
type route struct {
	// isDeadEnd says that no value of the type has a lender.
	isDeadEnd bool
	// loss is nil unless the type itself has one. joins says that this writes an object.
	loss  error
	joins bool
	// fields are those that are no dead ends.
	fields []gotype.Field
}

func isDeadEnd(t *gotype.Type) bool {
	return !reaches(t, func(part *gotype.Type) bool { return part.Kind == gotype.Any || part.Lender() != "" }, map[*gotype.Type]bool{})
}

func (l *lenders) routeOf(t *gotype.Type) *route {
	cached, _ := l.routes.Load(t)
	if r, ok := cached.(*route); ok {
		return r
	}
	r := &route{isDeadEnd: isDeadEnd(t), fields: slices.DeleteFunc(writtenFields(t), func(f gotype.Field) bool { return isDeadEnd(f.Type) })}
	if name := t.Lender(); name != "" && writesItself(t) {
		r.loss = fmt.Errorf("%w, or the others the tag `json:\"-\"`", lenderError(t, name))
		_, r.joins = t.ObjectLender()
	}
	l.routes.Store(t, r)
	return r
}

// search is the state of the search of one record.
type search struct {
	*lenders
	// joined and lost are the route.loss of a struct that the mirror joining completes, and of one that it does not.
	joined, lost error
	isEndless    bool
}

// place is where a value is in its record.
type place struct {
	depth int
	// within says that it is in an interface, and mirrored that the mirror joining extends to it.
	within, mirrored bool
}

// find returns the mirror that a record needs, or nil, and says what is left out nevertheless.
func (l *lenders) find(t *gotype.Type, v reflect.Value) (needed *mirror, loss error) {
	s := search{lenders: l}
	s.visit(t, v, place{mirrored: l.joining != nil})
	switch {
	case s.joined == nil:
		return nil, s.lost
	case s.isEndless:
		return nil, s.joined
	}
	return l.joining, s.lost
}

func (s *search) visit(t *gotype.Type, v reflect.Value, at place) {
	at.depth++
	s.isEndless = s.isEndless || at.depth > maxDepth
	if s.isEndless {
		return
	}
	if t.Kind == gotype.Any {
		at.mirrored = at.mirrored && s.held.opens(t)
		s.visitHeld(v.Elem(), at)
		return
	}
	switch r := s.routeOf(t); {
	case r.isDeadEnd:
	case v.Kind() == reflect.Struct:
		s.visitStruct(r, v, at)
	case t.Kind == gotype.List:
		for i := range v.Len() {
			s.visit(t.Elem, v.Index(i), at)
		}
	case t.Kind == gotype.Map:
		s.visitMap(t, v, at)
	case !v.IsNil():
		s.visit(t.Elem, v.Elem(), at)
	}
}

func (s *search) visitMap(t *gotype.Type, v reflect.Value, at place) {
	if members, isUsual := reflect.TypeAssert[map[string]any](v); isUsual { // This allocates nothing.
		for _, member := range members {
			s.visitHeld(reflect.ValueOf(member), at)
		}
		return
	}
	for entry := v.MapRange(); entry.Next(); {
		s.visit(t.Elem, entry.Value(), at)
	}
}

// visitHeld visits the value in an interface, which is invalid if that is nil.
func (s *search) visitHeld(v reflect.Value, at place) {
	switch v.Kind() {
	case reflect.Struct, reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		t := gotype.Of(v.Type())
		at.within = true
		at.mirrored = at.mirrored && s.held.of(t) != nil
		s.visit(t, v, at)
	default:
	}
}

func (s *search) visitStruct(r *route, v reflect.Value, at place) {
	if r.loss != nil && at.within {
		if !r.joins || !at.mirrored {
			s.lost = r.loss
			return
		}
		s.joined = r.loss
	}
	for i := range r.fields {
		f := &r.fields[i]
		if f.Hidden && at.within && !at.mirrored { // See errForeign.
			continue
		}
		if value, found := f.Get(v); found {
			s.visit(f.Type, value, at)
		}
	}
}
