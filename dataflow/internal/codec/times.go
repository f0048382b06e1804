// SPDX-License-Identifier: Apache-2.0

package codec

// This file encodes a time as its Unix seconds, and then its nanoseconds times the number of zones plus its zone. A fixed zone is followed
// by its offset in seconds. A zone with a name adds one of two large numbers to the nanoseconds, and its name follows the offset.

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"sync"
	"time"
	"unsafe"
)

// The zones of an encoded time.
const (
	zoneUTC = iota
	zoneLocal
	zoneFixed
	zones
)

// The additions for a fixed zone that has a name, and for a location of the time zone database.
const (
	namedZone    = zones * uint64(time.Second)
	databaseZone = 2 * namedZone
)

// times encodes times, and caches their locations by name.
type times struct{ locations sync.Map }

func timeCoder() coder {
	c := new(times)
	return coder{signature: "time", append: c.append, decode: c.decode}
}

func (c *times) load(name string) (*time.Location, error) {
	cached, _ := c.locations.Load(name)
	if location, ok := cached.(*time.Location); ok {
		return location, nil
	}
	location, err := time.LoadLocation(name)
	if err != nil {
		return nil, fmt.Errorf("load the location of a time: %w; import time/tzdata, or convert the time to UTC", err)
	}
	c.locations.Store(name, location)
	return location, nil
}

func (c *times) append(dst []byte, p unsafe.Pointer, _ level) (_ []byte, err error) {
	t := *(*time.Time)(p)
	dst = binary.AppendVarint(dst, t.Unix())
	nanos := uint64(t.Nanosecond()) * zones
	switch t.Location() {
	case time.UTC:
		return binary.AppendUvarint(dst, nanos+zoneUTC), nil
	case time.Local:
		return binary.AppendUvarint(dst, nanos+zoneLocal), nil
	}
	name := t.Location().String()
	abbreviation, offset := t.Zone()
	switch start, end := t.ZoneBounds(); {
	case name == "":
	case name == abbreviation && start.IsZero() && end.IsZero():
		nanos += namedZone
	default:
		nanos += databaseZone
		_, err = c.load(name)
	}
	if dst = binary.AppendVarint(binary.AppendUvarint(dst, nanos+zoneFixed), int64(offset)); name != "" {
		dst = appendText(dst, name)
	}
	return dst, err
}

func (c *times) decode(src []byte, p unsafe.Pointer, _ level) (_ []byte, err error) {
	seconds, n := binary.Varint(src)
	if n <= 0 {
		return nil, ErrMalformed
	}
	nanos, m := binary.Uvarint(src[n:])
	if m <= 0 || nanos >= namedZone && (nanos >= databaseZone+namedZone || nanos%zones != zoneFixed) {
		return nil, ErrMalformed
	}
	src = src[n+m:]
	t := time.Unix(seconds, int64(nanos%namedZone/zones))
	switch nanos % zones {
	case zoneUTC:
		t = t.UTC()
	case zoneFixed:
		var location *time.Location
		if location, src, err = c.cutLocation(src, nanos); err != nil {
			return nil, err
		}
		t = t.In(location)
	}
	*(*time.Time)(p) = t
	return src, nil
}

func (c *times) cutLocation(src []byte, nanos uint64) (*time.Location, []byte, error) {
	offset, n := binary.Varint(src)
	if n <= 0 {
		return nil, nil, ErrMalformed
	}
	if nanos < namedZone {
		return time.FixedZone("", int(offset)), src[n:], nil
	}
	name, rest, err := cutText(src[n:])
	if err != nil || nanos < databaseZone {
		return time.FixedZone(string(name), int(offset)), rest, err
	}
	location, err := c.load(string(name))
	return location, rest, err
}

// comparesTimes reports whether the operator == compares a time when it is applied to a type.
func comparesTimes(t reflect.Type) bool {
	if t.Kind() == reflect.Struct {
		for field := range t.Fields() {
			if comparesTimes(field.Type) {
				return true
			}
		}
	}
	return t == reflect.TypeFor[time.Time]() || t.Kind() == reflect.Array && comparesTimes(t.Elem())
}

// checkTimeKeys refuses a key that would not find its entry after decoding. A map compares the addresses of locations, and the readings
// of the monotonic clock, neither of which another process can have.
func (e entries) checkTimeKeys(m reflect.Value, at level) error {
	if !e.timeKeys {
		return nil
	}
	var data []byte
	decoded := reflect.New(e.of.Key())
	return e.each(m, func(p, _ unsafe.Pointer) (err error) {
		if data, err = e.key.append(data[:0], p, level{depth: at.depth + 1}); err == nil {
			_, err = e.key.decode(data, decoded.UnsafePointer(), level{})
		}
		if key := reflect.NewAt(e.of.Key(), p).Elem(); err == nil && !key.Equal(decoded.Elem()) {
			err = fmt.Errorf("the key %v of a %v would be another key after a restart; convert its time with UTC or UnixMilli", key, e.of)
		}
		return err
	})
}
