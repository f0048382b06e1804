// SPDX-License-Identifier: Apache-2.0

// This file converts between the stored and the readable forms of JDK values.

package javavalue

import (
	"encoding/binary"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"
)

const (
	secondsOfDay  = 24 * 60 * 60
	localDateTime = "2006-01-02T15:04:05.999999999"
)

// readable returns a time as text, and names the parts of statistics. Anything else stays as it is stored.
func readable(class string, stored any) any {
	parts := []any{stored, int64(0)}
	if array, ok := stored.(*Node); ok {
		parts = array.Items
	}
	if strings.HasSuffix(class, "Statistics") && len(parts) == 4 {
		return &Node{Kind: Map, Keys: []any{"count", "min", "max", "sum"}, Items: parts}
	}
	if len(parts) != 2 {
		return stored
	}
	whole, isLong := parts[0].(int64)
	nanos, hasNanos := parts[1].(int64)
	if !isLong || !hasNanos {
		return stored
	}
	switch class {
	case "Instant":
		return time.Unix(whole, nanos).UTC().Format(time.RFC3339Nano)
	case "Date":
		return time.UnixMilli(whole).UTC().Format(time.RFC3339Nano)
	case "LocalDate":
		return time.Unix(whole*secondsOfDay, 0).UTC().Format(time.DateOnly)
	case "LocalDateTime":
		return time.Unix(whole*secondsOfDay, nanos).UTC().Format(localDateTime)
	case "Duration":
		seconds := new(big.Rat).Add(big.NewRat(whole, 1), big.NewRat(nanos, 1e9)).FloatString(9)
		return fmt.Sprintf("PT%sS", strings.TrimSuffix(strings.TrimRight(seconds, "0"), "."))
	}
	return stored
}

// jdkEncodings returns the JDK values that are shown as a text.
func jdkEncodings(text string) (all [][]byte) {
	add := func(class string, stored []byte) {
		all = append(all, append([]byte{tagJDK, byte(slices.Index(jdkClasses(), class))}, stored...))
	}
	pair := func(a, b int64) []byte {
		return binary.AppendVarint(binary.AppendVarint([]byte{tagPrimitives, 'J', 2}, a), b)
	}
	if text != "" && strings.Trim(text, "0123456789.E+-") == "" {
		add("BigInteger", appendString(nil, text))
		add("BigDecimal", appendString(nil, text))
	}
	if len(text) == 36 && strings.Count(text, "-") == 4 {
		add("UUID", appendString(nil, strings.ToLower(text)))
	}
	if t, err := time.Parse(time.RFC3339Nano, text); err == nil {
		add("Instant", pair(t.Unix(), int64(t.Nanosecond())))
		if t.Nanosecond()%1e6 == 0 {
			add("Date", integer(tagLong, t.UnixMilli()))
		}
	}
	if t, err := time.Parse(time.DateOnly, text); err == nil {
		add("LocalDate", integer(tagLong, t.Unix()/secondsOfDay))
	}
	if t, err := time.Parse(localDateTime, text); err == nil {
		midnight := t.Truncate(secondsOfDay * time.Second)
		add("LocalDateTime", pair(midnight.Unix()/secondsOfDay, t.Sub(midnight).Nanoseconds()))
	}
	return all
}
