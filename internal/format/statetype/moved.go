// SPDX-License-Identifier: Apache-2.0

package statetype

// This file follows fields that have moved within a type.
//
// Fields that are wrapped into a new struct, or that replace the struct that held them, keep their values, provided that the struct has no
// others. Any other move cannot be told from one field's removal and an unrelated one's addition, and so is refused.

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// Member is a field of a struct, or of a struct within it.
type Member struct {
	Field

	// Path has the names that lead to the field, including its own.
	Path []string
}

// Members returns the fields of the struct t in the order of their encodings, to be matched by name with those of another version of it.
// A struct whose fields have all moved to the top level of the other version is replaced by them.
func (t *Type) Members(other *Type) []Member {
	m := mover{own: t, other: other, taken: map[string]bool{}}
	var members []Member
	for _, f := range t.Fields {
		if inner := m.dissolve(f, nil); inner != nil {
			members = append(members, inner...)
		} else {
			members = append(members, Member{f, []string{f.Name}})
		}
	}
	if m.ambiguous {
		return t.Members(t)
	}
	return members
}

type mover struct {
	own, other *Type
	// taken has the names that have been lifted already, and ambiguous says that two structs have one of them.
	taken     map[string]bool
	ambiguous bool
}

// dissolve returns the members that replace a field, or nil if it stays.
func (m *mover) dissolve(f Field, path []string) (members []Member) {
	if f.Type.Kind != reflect.Struct || m.other.Field(f.Name) != nil || len(path) >= maxNesting {
		return nil
	}
	path = append(slices.Clip(path), f.Name)
	for _, inner := range f.Type.Fields {
		m.ambiguous = m.ambiguous || m.taken[inner.Name]
		if m.other.Field(inner.Name) != nil && m.own.Field(inner.Name) == nil && !m.taken[inner.Name] {
			m.taken[inner.Name] = true
			members = append(members, Member{inner, append(slices.Clip(path), inner.Name)})
			continue
		}
		deeper := m.dissolve(inner, path)
		if deeper == nil {
			return nil
		}
		members = append(members, deeper...)
	}
	return members
}

// Find returns the member that has a name, or nil.
func Find(members []Member, name string) *Member {
	if i := slices.IndexFunc(members, func(m Member) bool { return m.Name == name }); i >= 0 {
		return &members[i]
	}
	return nil
}

func (m *Member) String() string { return strings.Join(m.Path, ".") }

// names has the names of some fields, and of all fields within them.
type names struct {
	found   map[string]bool
	visited map[*Type]bool
}

// newNames returns an empty set, which ignores the references of a recursive type to the whole.
func newNames(whole *Type) names { return names{map[string]bool{}, map[*Type]bool{whole: true}} }

func (n names) add(f Field) {
	n.found[f.Name] = true
	for t := f.Type; t != nil && !n.visited[t]; t = t.Elem {
		n.visited[t] = true
		for _, inner := range t.Fields {
			n.add(inner)
		}
	}
}

// checkMoves refuses a name that is deleted in one place and is new in another.
func checkMoves(removed, added names) error {
	for _, name := range slices.Sorted(maps.Keys(removed.found)) {
		if added.found[name] {
			return fmt.Errorf("a field %s is gone in one place and new in another, which may be a move%s", name, ifUnrelated)
		}
	}
	return nil
}
