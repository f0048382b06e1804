// SPDX-License-Identifier: Apache-2.0

package redisimport

import (
	"errors"
	"testing"
)

// The values were written by Kryo 5.6.2, with byte[] and CheckPointState registered before Optional, after it, and not at all.
func TestTheStatesOfStorm31AreConvertedOrRefused(t *testing.T) {
	t.Parallel()
	const (
		word = "\x03wor\xe4"
		long = "\x09\xd8\x04"
		list = "\x01\x00java.util.ArrayLis\xf4\x82\x03\x00\x82a"
		step = "\x01\x00org.apache.storm.spout.CheckPointStat\xe5\x01\x0e"
		old  = "\x0b\x01\x00[\xc2"
	)
	for wrapper, stored := range map[string]string{"\x0e\x0b": "\x04\x0c\x01\x0e", "\x0b\x0c": "\x04\x0d\x01\x0e", old: "\x2b" + step} {
		format, err := formatOf(wrapper + stored)
		if err != nil || format.kryo != "5" {
			t.Fatalf("%q: %+v, %v", wrapper, format, err)
		}
		for wrapped, want := range map[string]string{wrapper + "\x04" + long: long, old + "\x1b" + list: list, wrapper[:1] + "\x00": ""} {
			if value, present, err := format.value(false, []byte(word), []byte(wrapped)); string(value) != want || present != (want != "") || err != nil {
				t.Errorf("%q gives %q, %t, %v", wrapped, value, present, err)
			}
		}
		if value, _, err := format.value(true, []byte(word), []byte(wrapper+stored)); string(value) != step || err != nil {
			t.Errorf("%q: the spout's state is %q, %v", wrapper, value, err)
		}
		for key, wrapped := range map[string]string{word: wrapper + "\x1b" + list, list: wrapper + "\x04" + long} {
			if _, _, err := format.value(false, []byte(key), []byte(wrapped)); errors.Is(err, errNumbered) != (wrapper != old) {
				t.Errorf("%q under the key %q: %v", wrapped, key, err)
			}
		}
	}
}
