// SPDX-License-Identifier: Apache-2.0

package parquet

// This file refuses the types and the values that the library would leave out, write wrongly or follow forever.

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"
)

// check returns why a value cannot be written. It is nil for a type all of whose values can.
type check func(reflect.Value) error

// place says where a type occurs.
type place struct {
	// options has the options of its tag with their arguments, and tag is the whole tag of the nearest field.
	options map[string]string
	tag     reflect.StructTag
	// nested says that something around it may be missing or repeated.
	nested bool
}

func placeOf(tag reflect.StructTag, key string, nested bool) place {
	at := place{options: map[string]string{}, tag: tag, nested: nested}
	for _, option := range strings.Split(tag.Get(key), ",")[1:] {
		name, argument, _ := strings.Cut(strings.TrimSuffix(option, ")"), "(")
		at.options[name] = argument
	}
	return at
}

func (at place) has(option string) bool {
	_, found := at.options[option]
	return found
}

// checker holds the types that enclose the current one.
type checker map[reflect.Type]bool

func (c checker) checkOf(t reflect.Type, at place) (check, error) {
	if c[t] {
		return nil, fmt.Errorf("%v contains itself", t)
	}
	c[t] = true
	defer delete(c, t)
	switch kind, unit := t.Kind(), at.options["time"]; {
	case at.has("json") || at.has("variant"):
		return nil, nil
	case t == reflect.TypeFor[time.Time]():
		return timeCheck(at)
	case t == reflect.TypeFor[time.Duration]() && unit != "" && !strings.HasPrefix(unit, "nanosecond"):
		return nil, errors.New("the option time of a time.Duration needs the unit nanosecond; use an integer for another")
	case kind == reflect.Interface:
		return nil, errors.New("an interface has no column type; use a concrete type, or the option json")
	case kind == reflect.Pointer:
		return c.pointerCheck(t, at)
	case kind == reflect.Slice && t.Elem().Kind() != reflect.Uint8:
		return c.sliceCheck(t, at)
	case kind == reflect.Map:
		return c.mapCheck(t, at)
	case kind == reflect.Struct:
		return c.structCheck(t, at.nested || at.has("optional"))
	}
	return integerCheck(t, at), nil
}

func timeCheck(at place) (check, error) {
	optional := at.has("optional")
	switch {
	case at.has("date"):
		return nil, errors.New("the option date needs an int32 with the days since 1970, and not a time.Time")
	case optional && at.nested:
		return nil, errors.New("a time.Time cannot have the option optional within something that is optional or repeated; use a *time.Time")
	case at.has("timestamp") && !strings.HasPrefix(at.options["timestamp"], "nanosecond"):
		return nil, nil
	}
	first, last := time.Unix(0, math.MinInt64), time.Unix(0, math.MaxInt64)
	return func(v reflect.Value) error {
		if t, _ := reflect.TypeAssert[time.Time](v); (t.Before(first) || t.After(last)) && (!optional || !t.IsZero()) {
			return fmt.Errorf("%v is outside the years 1678 to 2261, which nanoseconds can hold; "+
				"give its tag the option timestamp(microsecond), or use a nil *time.Time for a missing time", t)
		}
		return nil
	}, nil
}

// integerCheck tests the range of a column that has the option int or uint.
func integerCheck(t reflect.Type, at place) check {
	option, least, most := "uint", int64(0), uint64(math.MaxUint64)
	if at.has("int") {
		option, least, most = "int", math.MinInt64, math.MaxInt64
	}
	bits, err := strconv.Atoi(at.options[option])
	if zero := reflect.Zero(t); err != nil || bits > 64 || !zero.CanInt() && !zero.CanUint() {
		return nil
	}
	least, most = least>>(64-bits), most>>(64-bits)
	return func(v reflect.Value) error {
		if v.CanUint() && v.Uint() > most || v.CanInt() && (v.Int() < least || v.Int() > 0 && uint64(v.Int()) > most) {
			return fmt.Errorf("%v does not fit %s(%d)", v, option, bits)
		}
		return nil
	}
}

func (c checker) pointerCheck(t reflect.Type, at place) (check, error) {
	if e := t.Elem(); e.Kind() == reflect.Pointer || e.Kind() == reflect.Slice && e.Elem().Kind() != reflect.Uint8 {
		return nil, fmt.Errorf("%v has no column type; use %v", t, e)
	}
	delete(at.options, "optional") // A pointer is optional in any case.
	at.nested = true
	inner, err := c.checkOf(t.Elem(), at)
	if inner == nil {
		return nil, err
	}
	return func(v reflect.Value) error {
		if v.IsNil() {
			return nil
		}
		return inner(v.Elem())
	}, nil
}

func (c checker) sliceCheck(t reflect.Type, at place) (check, error) {
	element := place{options: map[string]string{}, tag: at.tag, nested: true}
	if at.has("list") {
		if element = placeOf(at.tag, "parquet-element", true); t.Elem().Kind() == reflect.Slice {
			element.options["list"] = ""
		}
	} else if at.has("optional") {
		element.options["optional"] = ""
	}
	required := t.Elem().Kind() == reflect.Pointer && !at.has("list") && !at.has("optional")
	inner, err := c.checkOf(t.Elem(), element)
	if err != nil || inner == nil && !required {
		return nil, err
	}
	return func(v reflect.Value) (err error) {
		for i := 0; i < v.Len() && err == nil; i++ {
			if required && v.Index(i).IsNil() {
				err = errors.New("it has a nil element; give its tag the option list")
			} else if inner != nil {
				err = inner(v.Index(i))
			}
		}
		return err
	}, nil
}

func (c checker) mapCheck(t reflect.Type, at place) (check, error) {
	key, keyErr := c.checkOf(t.Key(), placeOf(at.tag, "parquet-key", true))
	value, err := c.checkOf(t.Elem(), placeOf(at.tag, "parquet-value", true))
	if err = errors.Join(keyErr, err); err != nil || key == nil && value == nil {
		return nil, err
	}
	return func(v reflect.Value) (err error) {
		for entry := v.MapRange(); err == nil && entry.Next(); {
			if key != nil {
				err = key(entry.Key())
			}
			if err == nil && value != nil {
				err = value(entry.Value())
			}
		}
		return err
	}, nil
}

func (c checker) structCheck(t reflect.Type, nested bool) (check, error) {
	type part struct {
		index int
		check check
	}
	var parts []part
	for field := range t.Fields() {
		switch {
		case field.Tag.Get("parquet") == "-":
			continue
		case !field.IsExported() && !field.Anonymous:
			return nil, fmt.Errorf("the field %s is not exported; the tag `parquet:\"-\"` leaves it out", field.Name)
		case field.Anonymous && field.Type == reflect.TypeFor[time.Time]():
			return nil, errors.New("an embedded time.Time has no column; give the field a name")
		}
		if own, err := c.checkOf(field.Type, placeOf(field.Tag, "parquet", nested)); err != nil {
			return nil, fmt.Errorf("field %s: %w", field.Name, err)
		} else if own != nil {
			parts = append(parts, part{field.Index[0], own})
		}
	}
	if parts == nil {
		return nil, nil
	}
	return func(v reflect.Value) error {
		for _, p := range parts {
			if err := p.check(v.Field(p.index)); err != nil {
				return fmt.Errorf("field %s: %w", t.Field(p.index).Name, err)
			}
		}
		return nil
	}, nil
}
