// SPDX-License-Identifier: Apache-2.0

package avro

// This file matches the fields of a struct with those of a record. It finds the ones that a schema would never fill, as happens when their
// tags are forgotten.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

func fieldsOf(t *gotype.Type) ([]gotype.Field, error) {
	inline := func(f gotype.Field) bool { return f.Options.Has("inline") || f.Promotes() && !isText(f.Type.Plain()) }
	fields := t.Fields(gotype.Rules{Tags: []string{"avro"}, Inline: inline})
	return gotype.Dominant(fields, func(a, b gotype.Field) int { return cmp.Or(gotype.ByTag(a, b), gotype.ByDepth(a, b)) })
}

// isText reports whether a type is written as the text that its method gives.
func isText(t *gotype.Type) bool { return hasText(t) && t.Lender() == "" }

func hasText(t *gotype.Type) bool { return t.Writes.Text || t.Writes.Append }

// listed returns the arguments of all options that have a name, such as alias=a and alias=[b,c].
func listed(options gotype.Options, name string) (values []string) {
	for _, option := range options {
		if option.Name == name {
			values = append(values, strings.Split(strings.Trim(option.Argument, "[]"), ",")...)
		}
	}
	return values
}

// unitOf returns the logical type of times that a tag names, or none.
func unitOf(options gotype.Options) (logical, kind) {
	for _, option := range options {
		if l, base := timeType(option.Name); l.standard {
			return l, base
		}
	}
	return logical{}, ""
}

// find returns the index of the field that has the first of the names that any has, or -1.
func (n *node) find(name string, aliases []string) int {
	for _, name := range append([]string{name}, aliases...) {
		if at := slices.IndexFunc(n.fields, func(f field) bool { return f.name == name }); at >= 0 {
			return at
		}
	}
	return -1
}

// findOwn returns the index of the record's field for a struct's, or -1. An alias does not take what is another field's by its name.
func (n *node) findOwn(f *gotype.Field, all []gotype.Field) int {
	return n.find(f.Name, slices.DeleteFunc(listed(f.Options, "alias"), func(alias string) bool {
		return slices.ContainsFunc(all, func(other gotype.Field) bool { return other.Name == alias })
	}))
}

// resembles reports whether two names differ only in case and underscores, as user_id and UserID do.
func resembles(a, b string) bool {
	return strings.EqualFold(strings.ReplaceAll(a, "_", ""), strings.ReplaceAll(b, "_", ""))
}

// checkTag reports a tag that is forgotten or misspelled, for a field that the record lacks.
func checkTag(f *gotype.Field, record *node) error {
	for _, other := range record.fields {
		if resembles(other.name, f.Name) && (!f.Named || strings.EqualFold(other.name, f.Name)) {
			return fmt.Errorf("the field %s needs the tag `avro:%q`", f.GoName, other.name)
		}
	}
	return nil
}

// checkMissing returns why a record cannot fill a struct. A struct for a union of several records has the fields of all, so it is enough
// that the record has one of them.
func checkMissing(fields []gotype.Field, record *node, union []*node) error {
	others := slices.ContainsFunc(union, func(n *node) bool { return n.kind == kindRecord && n != record })
	fillsAny := len(record.fields) == 0 || slices.ContainsFunc(fields, func(f gotype.Field) bool { return record.findOwn(&f, fields) >= 0 })
	var lacking error
	for i := range fields {
		f := &fields[i]
		has := func(n *node) bool { return n.findOwn(f, fields) >= 0 }
		if has(record) {
			continue
		}
		if err := checkTag(f, record); err != nil && !slices.ContainsFunc(union, has) {
			return err
		}
		optional := f.Type.Kind == gotype.Nullable || f.Options.Has("omitzero") || f.Options.Has("default")
		if lacking == nil && !optional && (!others || !fillsAny) {
			lacking = fmt.Errorf("the record %s has no field %q; if it may be missing, make %s a pointer or give its tag the option omitzero or default",
				shortName(record.name), f.Name, f.GoName)
		}
	}
	if lacking == nil && others && !fillsAny {
		return fmt.Errorf("the record %s of the union fills no field; add one of its fields to the struct", shortName(record.name))
	}
	return lacking
}
