// SPDX-License-Identifier: Apache-2.0

package gotype

// This file converts times, decimals and texts to the forms of other systems, and says when a value does not fit.

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"time"
	"unicode/utf8"
)

// Day is the unit of dates.
const Day = 24 * time.Hour

// Ticks returns a time as a number of units since 1970, rounded down. The unit must divide a second.
func Ticks(t time.Time, unit time.Duration) (int64, error) {
	seconds := t.Unix()
	if seconds >= 0 && seconds < math.MaxInt64/int64(time.Second) { // Most times are, and need only one division.
		return ticksIn(t.UnixNano(), unit), nil
	}
	perSecond := int64(time.Second / unit)
	ticks := seconds*perSecond + int64(t.Nanosecond())/int64(unit)
	// The sum wraps around unless the time is in range.
	if FromTicks(ticks, unit).Unix() != seconds {
		return 0, fmt.Errorf("%v is outside the years %d to %d, which a count of %s can hold",
			t, FromTicks(math.MinInt64, unit).Year()+1, FromTicks(math.MaxInt64, unit).Year()-1, UnitName(unit))
	}
	return ticks, nil
}

// ticksIn divides by constants, which is several times as fast as by a variable.
func ticksIn(nanoseconds int64, unit time.Duration) int64 {
	switch unit {
	case time.Nanosecond:
		return nanoseconds
	case time.Microsecond:
		return nanoseconds / int64(time.Microsecond)
	case time.Millisecond:
		return nanoseconds / int64(time.Millisecond)
	default:
		return nanoseconds / int64(unit)
	}
}

// FromTicks returns the time in UTC that is a number of units after 1970. The unit is a Day, or divides a second.
func FromTicks(ticks int64, unit time.Duration) time.Time {
	switch unit {
	case Day:
		return time.Unix(ticks*int64(Day/time.Second), 0).UTC()
	case time.Millisecond:
		return time.UnixMilli(ticks).UTC()
	case time.Microsecond:
		return time.UnixMicro(ticks).UTC()
	default:
		perSecond := int64(time.Second / unit)
		return time.Unix(ticks/perSecond, ticks%perSecond*int64(unit)).UTC()
	}
}

// Convert returns a count of the unit from as a count of the unit to, or an error unless that is exact.
func Convert(count int64, from, to time.Duration) (int64, error) {
	if from < to {
		if ratio := int64(to / from); count%ratio == 0 {
			return count / ratio, nil
		}
		return 0, fmt.Errorf("%d %s are no whole number of %s", count, UnitName(from), UnitName(to))
	}
	if ratio := int64(from / to); count*ratio/ratio == count {
		return count * ratio, nil
	}
	return 0, fmt.Errorf("%d %s are too many to be counted in %s", count, UnitName(from), UnitName(to))
}

// UnitName returns the plural of a unit, for messages.
func UnitName(unit time.Duration) string {
	return map[time.Duration]string{
		time.Nanosecond: "nanoseconds", time.Microsecond: "microseconds", time.Millisecond: "milliseconds", time.Second: "seconds", Day: "days",
	}[unit]
}

// PowerOfTen returns 10 to the power of n, which must not be negative.
func PowerOfTen(n int) *big.Int {
	if n > maxInt64Digits {
		return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil)
	}
	return big.NewInt(int64(math.Pow10(n))) // A float holds these powers exactly.
}

// maxInt64Digits is the highest power of ten in an int64.
const maxInt64Digits = 18

// Unscaled returns the digits of a decimal with scale digits after its point, or an error unless they are exact.
func Unscaled(r *big.Rat, scale int) (*big.Int, error) {
	digits := new(big.Int).Mul(r.Num(), PowerOfTen(scale))
	digits, rest := digits.QuoRem(digits, r.Denom(), new(big.Int))
	if rest.Sign() != 0 {
		return nil, fmt.Errorf("%s has more than %d digits after the point; round it, or raise the scale", r.RatString(), scale)
	}
	return digits, nil
}

// Scaled is the inverse of [Unscaled]. It also takes a negative scale.
func Scaled(digits *big.Int, scale int) *big.Rat {
	if scale < 0 {
		return new(big.Rat).SetInt(new(big.Int).Mul(digits, PowerOfTen(-scale)))
	}
	return new(big.Rat).SetFrac(digits, PowerOfTen(scale))
}

// DecimalText returns a number in full, as in "19.99", or an error if its digits have no end.
func DecimalText(r *big.Rat) (string, error) {
	scale, exact := r.FloatPrec()
	if !exact {
		return "", fmt.Errorf("%s is no finite decimal; round it", r.RatString())
	}
	return r.FloatString(scale), nil
}

// CheckPrecision returns an error if a decimal has more digits than its precision.
func CheckPrecision(digits *big.Int, precision int) error {
	if digits.BitLen() > 3*precision && digits.CmpAbs(PowerOfTen(precision)) >= 0 { // Three bits are less than a digit.
		return fmt.Errorf("%v has more than %d digits; raise the precision", digits, precision)
	}
	return nil
}

// TwosComplement returns the shortest big-endian form of a number that has at least size bytes.
func TwosComplement(n *big.Int, size int) []byte {
	if n.Sign() >= 0 {
		return n.FillBytes(make([]byte, max(size, n.BitLen()/8+1)))
	}
	data := TwosComplement(new(big.Int).Not(n), size)
	for i := range data {
		data[i] = ^data[i]
	}
	return data
}

// FromTwosComplement is the inverse of [TwosComplement].
func FromTwosComplement(data []byte) *big.Int {
	n := new(big.Int).SetBytes(data)
	if len(data) > 0 && data[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(data))))
	}
	return n
}

// ErrNotUTF8 is wrapped by the error of [CheckText].
var ErrNotUTF8 = errors.New("is not UTF-8; repair it with strings.ToValidUTF8, or make it a []byte")

// ErrAmbiguous is wrapped by the error of a format that has filled the whole value, but has had to choose one of two meanings.
var ErrAmbiguous = errors.New("it is ambiguous")

// CheckText returns an error unless a string is UTF-8, which readers require of a text.
func CheckText(text string) error {
	if !utf8.ValidString(text) {
		return fmt.Errorf("%.100q %w", text, ErrNotUTF8)
	}
	return nil
}
