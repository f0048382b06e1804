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
