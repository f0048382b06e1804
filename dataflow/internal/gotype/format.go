// SPDX-License-Identifier: Apache-2.0

package gotype

// This file asks a format, when the job is built, whether it can carry its type.

import (
	"fmt"
	"slices"
)

// CheckWriting returns why a format cannot write its records exactly. A sink reports that from Describe.
func CheckWriting(format any) error {
	if f, ok := format.(interface{ CheckWriting() error }); ok {
		return f.CheckWriting()
	}
	return nil
}

// CheckReading returns why a format cannot fill its records exactly. A source reports that from Describe.
func CheckReading(format any) error {
	if f, ok := format.(interface{ CheckReading() error }); ok {
		return f.CheckReading()
	}
	return nil
}

// CheckVisible returns an error if a format would see nothing of a value. That is a mistake only for a value that matters to its record.
func (t *Type) CheckVisible() error {
	if p := t.Plain(); p.Opaque && !p.InKey && p.Writes == (Methods{}) && p.Reads == (Methods{}) {
		return fmt.Errorf("%v has no exported fields, so its value would be lost; export them, or give it methods that convert it", p.Go)
	}
	return nil
}

// CheckKey returns an error if two values that differ only in an unexported field, at any depth, would have the same JSON.
func (t *Type) CheckKey() error { return t.checkKey(map[*Type]bool{}) }

func (t *Type) checkKey(seen map[*Type]bool) error {
	if seen[t] || t.InKey || t.Writes.JSON || t.Writes.Text || t.Writes.SQL {
		return nil
	}
	seen[t] = true
	if t.Elem != nil {
		return t.Elem.checkKey(seen)
	}
	if t.Kind != Struct {
		return nil
	}
	for _, f := range t.Fields(Rules{Tags: []string{"json"}, Hidden: true}) {
		if f.Hidden && !f.InKey {
			return fmt.Errorf("the field %s of %v is not exported, so keys that differ in it would be equal; export it, or give it the tag `json:\"-\"`", f.GoName, t.Go)
		}
		if err := f.Type.checkKey(seen); err != nil {
			return err
		}
	}
	return nil
}

// CheckRecord applies [Type.CheckVisible] to a record, and to its Value if it is a Result or embeds one.
func (t *Type) CheckRecord() error {
	if p := t.Plain(); p.Kind == Struct && !p.Writes.JSON && !p.Writes.Text {
		fields := p.Fields(Rules{Tags: []string{"json"}})
		for _, f := range fields {
			shadows := func(other Field) bool {
				return ByDepth(other, f) < 0 && (other.Name == f.Name || other.GoName == f.GoName)
			}
			if err := f.Type.CheckVisible(); f.Outcome && err != nil && !slices.ContainsFunc(fields, shadows) {
				return f.Refuse(err)
			}
		}
	}
	return t.CheckVisible()
}
