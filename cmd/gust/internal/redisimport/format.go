// SPDX-License-Identifier: Apache-2.0

// This file tells the formats of Storm's releases apart by the checkpoint spout's value, and converts that of Storm 3.1.
//
// Storm 3.1 registers further classes with Kryo, so it writes numbers where earlier releases write names, and other registered classes get
// other numbers. The checkpoint spout's value shows the numbers of the wrapping. Redis has no record of the others, so only keys and values
// of the types that Kryo itself numbers can be imported.

package redisimport

import (
	"errors"
	"fmt"
	"strings"
)

const (
	// firstRegistered is the first byte of an object of the first class that Kryo 5 has not registered itself.
	firstRegistered = 0x0b
	// byName is the first byte of an object whose class is written as its name.
	byName = 0x01
	// checkpointClass is how Kryo names CheckPointState. The last character has its high bit set.
	checkpointClass = "\x01\x00org.apache.storm.spout.CheckPointStat\xe5"
)

var errNumbered = errors.New("it was written by Storm 3.1 or later, from which only keys and values that are strings, numbers or booleans can be imported")

// stateFormat is the format of the states of one topology.
type stateFormat struct {
	// kryo is the major version of Kryo. Version 4 counts as 3.
	kryo string
	// numbered is the wrapping of Storm 3.1, or the zero value. Entries that were last written before an upgrade keep the earlier one.
	numbered wrapping
}

// formatOf returns the format in which the checkpoint spout's value is.
func formatOf(step string) (stateFormat, error) {
	isNumber := func(at int) bool { return len(step) > at && step[at] >= firstRegistered && step[at] < 0x80 }
	if isNumber(0) && isNumber(1) {
		return stateFormat{kryo: "5", numbered: wrapping{optional: step[:1], array: step[1:2]}}, nil
	}
	for _, kryo := range []string{"5", "3"} {
		if strings.HasPrefix(step, wrappingOf(kryo).optional) {
			return stateFormat{kryo: kryo}, nil
		}
	}
	return stateFormat{}, fmt.Errorf("the state of the checkpoint spout: %w", errWrapping)
}

// value returns an entry's value as gust's provider reads it, or false for a deletion.
func (f stateFormat) value(ofSpout bool, key, wrapped []byte) (value []byte, present bool, err error) {
	value, present, err = wrappingOf(f.kryo).unwrap(wrapped)
	if f.numbered == (wrapping{}) {
		return value, present, err
	}
	if err == nil && present {
		return value, true, nil
	}
	if err != nil {
		value, present, err = f.numbered.unwrap(wrapped)
	}
	switch {
	case err != nil:
		return nil, false, err
	case !isBuiltIn(key):
		return nil, false, errNumbered
	case !present, isBuiltIn(value):
		return value, present, nil
	case ofSpout && len(value) > 0 && value[0] != byName:
		return append([]byte(checkpointClass), value[1:]...), true, nil
	case ofSpout:
		return value, true, nil
	}
	return nil, false, errNumbered
}

// isBuiltIn reports whether an object is null, a string or a primitive's wrapper.
func isBuiltIn(object []byte) bool {
	return len(object) > 0 && object[0] != byName && object[0] < firstRegistered
}
