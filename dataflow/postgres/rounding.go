// SPDX-License-Identifier: Apache-2.0

package postgres

// This file notices the values that the server rounds. A column such as numeric(10, 2) is often meant to do that, so it is only a warning.

import (
	"bytes"
	"math/big"
	"reflect"
	"strconv"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// scale returns the number of digits that a column keeps after the point, if its declaration limits them. It may be negative.
func (c columnType) scale() (digits int, limited bool) {
	switch c.oid {
	case pgtype.NumericOID:
		return int((c.modifier-4)&0x7ff^0x400) - 0x400, c.modifier >= 0
	case pgtype.TimestampOID, pgtype.TimestamptzOID, pgtype.TimeOID, pgtype.TimetzOID, pgtype.IntervalOID:
		digits = int(c.modifier & 0xffff)
		return digits, digits < 6
	}
	return 0, false
}

// exceedsScale reports whether the text of a number or a time has digits other than 0 beyond a scale.
func exceedsScale(text []byte, scale int) bool {
	if scale < 0 || bytes.ContainsAny(text, "eE") {
		number, ok := parseNumber(text)
		if ok {
			power, _ := new(big.Rat).SetString("1e" + strconv.Itoa(scale))
			return !number.Mul(number, power).IsInt()
		}
	}
	_, fraction, _ := bytes.Cut(text, []byte("."))
	fraction = fraction[:len(fraction)-len(bytes.TrimLeft(fraction, "0123456789"))]
	return len(bytes.TrimRight(fraction, "0")) > max(scale, 0)
}

func parseNumber(text []byte) (*big.Rat, bool) { return new(big.Rat).SetString(string(text)) }

// exceedsFloat reports whether a floating-point column would show another number than the text has.
func exceedsFloat(text []byte, bits int) bool {
	if len(text) <= 6 || bits == 64 && len(text) <= 15 {
		return false
	}
	stored, err := strconv.ParseFloat(string(text), bits)
	shown := strconv.AppendFloat(nil, stored, 'f', -1, bits)
	if err != nil || bytes.Equal(shown, text) {
		return false
	}
	sent, isNumber := parseNumber(text)
	kept, isFinite := parseNumber(shown)
	return isNumber && isFinite && sent.Cmp(kept) != 0
}

// watch adds the warning to the appender of a plain value, if the column can round it.
func (p *planner) watch(t *gotype.Type, c columnType, text appender) appender {
	var exceeds func([]byte) bool
	switch scale, limited := c.scale(); {
	case limited:
		exceeds = func(text []byte) bool { return exceedsScale(text, scale) }
	case c.oid == pgtype.Float4OID && t.Go.Kind() != reflect.Float32:
		exceeds = func(text []byte) bool { return exceedsFloat(text, 32) }
	case c.oid == pgtype.Float8OID && t.Kind != gotype.Float:
		exceeds = func(text []byte) bool { return exceedsFloat(text, 64) }
	default:
		return text
	}
	return func(dst []byte, v reflect.Value) ([]byte, bool, error) {
		grown, isNull, err := text(dst, v)
		if p.rounds != nil && err == nil && exceeds(grown[len(dst):]) {
			p.rounds(grown[len(dst):])
			p.rounds = nil
		}
		return grown, isNull, err
	}
}
