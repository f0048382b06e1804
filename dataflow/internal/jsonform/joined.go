// SPDX-License-Identifier: Apache-2.0

package jsonform

// This file mirrors a struct that has the methods of an embedded field which writes itself as an object. Package encoding/json would leave
// out the struct's other fields. They become further members of that object.

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// joined converts the values of one such struct to and from their text.
type joined struct {
	lender gotype.Field
	// fields are the others, and beside is their mirror.
	fields []gotype.Field
	beside *mirror
}

func fieldsBeside(t *gotype.Type, lender gotype.Field) ([]gotype.Field, error) {
	fields, err := fieldsOf(t)
	return slices.DeleteFunc(fields, func(f gotype.Field) bool { return f.Index[0] == lender.Index[0] }), err
}

func (d mirrors) ofJoined(t *gotype.Type, lender gotype.Field) (*mirror, error) {
	if !d.writing && !lender.Type.Plain().Reads.JSON { // The method that reads is the struct's own.
		return nil, nil
	}
	fields, err := fieldsBeside(t, lender)
	if err != nil {
		return nil, err
	}
	beside, err := d.ofFields(fields, true, true)
	if err != nil {
		return nil, err
	}
	j := &joined{lender, fields, beside}
	return &mirror{reflect.TypeFor[json.RawMessage](), func(dst, src reflect.Value, outward bool) error {
		if !outward {
			return j.read(src.Bytes(), dst)
		}
		text, err := j.write(gotype.Addressable(src))
		dst.SetBytes(text)
		return err
	}}, nil
}

// write puts the struct's own members last, so that they prevail over embedded ones of the same name, as in Go.
func (j *joined) write(v reflect.Value) ([]byte, error) {
	own, err := marshal(j.beside, v)
	if embedded, _ := j.lender.Get(v); err != nil || !reflect.Indirect(embedded).IsValid() {
		return own, err
	}
	lent, err := marshal(nil, v)
	switch {
	case err != nil:
		return nil, err
	case string(lent) == "null", string(lent) == "{}":
		return own, nil
	case !bytes.HasPrefix(lent, []byte("{")):
		return nil, fmt.Errorf("the embedded field %s does not write an object, which leaves no place for the other fields; give it a name", j.lender.GoName)
	case string(own) == "{}":
		return lent, nil
	}
	return slices.Concat(lent[:len(lent)-1], []byte(","), own[1:]), nil
}

// read calls the struct's method, which may be its own, and then fills the fields that this has left at zero.
func (j *joined) read(text []byte, v reflect.Value) error {
	if len(text) == 0 || string(text) == "null" {
		return nil
	}
	if embedded := j.lender.Fill(v); embedded.Kind() == reflect.Pointer {
		embedded.Set(reflect.New(embedded.Type().Elem()))
	}
	if err := json.Unmarshal(text, v.Addr().Interface()); err != nil || text[0] != '{' {
		return err
	}
	shown := reflect.New(j.beside.of)
	if err := json.Unmarshal(text, shown.Interface()); err != nil {
		return err
	}
	own := reflect.New(v.Type()).Elem()
	err := j.beside.copy(own, shown.Elem(), false)
	for i := range j.fields {
		if field := j.fields[i].Fill(v); field.IsZero() {
			field.Set(j.fields[i].Fill(own))
		}
	}
	return err
}
