// SPDX-License-Identifier: Apache-2.0

package avro

// This file recognizes the logical types of Avro, and those that Kafka Connect and Debezium name in the attribute connect.name.

import (
	"strings"
	"time"
)

// meaning says what the value of a logical type stands for.
type meaning uint8

const (
	plain meaning = iota
	// An instant counts units since 1970, in UTC. A wallClock does so in no zone.
	instant
	wallClock
	// A span is a time of day or a duration.
	span
	decimal
	// A variableDecimal is Debezium's record of a scale and digits.
	variableDecimal
	// other is a logical type that is left to the library.
	other
)

// logical is the logical type of a schema. The zero value is none.
type logical struct {
	meaning meaning
	// label is its name. standard says that this is one of Avro's, and not of Kafka Connect's.
	label    string
	standard bool
	unit     time.Duration
	// precision is 0 if it is not known.
	scale, precision int
}

// maxScale limits the cost of a decimal. PostgreSQL's numbers have at most 16,383 digits after the point, and 131,072 before it.
const maxScale = 1 << 17

// timeType returns a logical type of times, with the kind that has it.
func timeType(label string) (logical, kind) {
	const (
		day      = 24 * time.Hour
		debezium = "io.debezium.time."
		connect  = "org.apache.kafka.connect.data."
	)
	of := func(m meaning, unit time.Duration) logical {
		return logical{meaning: m, label: label, standard: !strings.Contains(label, "."), unit: unit}
	}
	switch label {
	case "date", debezium + "Date", connect + "Date":
		return of(wallClock, day), kindInt
	case "timestamp-millis", connect + "Timestamp":
		return of(instant, time.Millisecond), kindLong
	case "timestamp-micros":
		return of(instant, time.Microsecond), kindLong
	case "timestamp-nanos":
		return of(instant, time.Nanosecond), kindLong
	case "local-timestamp-millis", debezium + "Timestamp":
		return of(wallClock, time.Millisecond), kindLong
	case "local-timestamp-micros", debezium + "MicroTimestamp":
		return of(wallClock, time.Microsecond), kindLong
	case "local-timestamp-nanos", debezium + "NanoTimestamp":
		return of(wallClock, time.Nanosecond), kindLong
	case "time-millis", debezium + "Time", connect + "Time":
		return of(span, time.Millisecond), kindInt
	case "time-micros", debezium + "MicroTime", debezium + "MicroDuration":
		return of(span, time.Microsecond), kindLong
	case debezium + "NanoTime", debezium + "NanoDuration":
		return of(span, time.Nanosecond), kindLong
	}
	return logical{}, ""
}

// logicalOf ignores a logical type that is unknown or invalid, as the specification demands.
func logicalOf(n *node, object map[string]any) logical {
	label := textOf(object["logicalType"])
	connectName := textOf(object["connect.name"])
	for _, name := range []string{label, connectName} {
		// Early versions of Debezium wrote durations as doubles.
		if l, base := timeType(name); base == n.kind || n.kind == kindDouble && l.meaning == span && !l.standard {
			return l
		}
	}
	switch {
	case !n.kind.in(kindBytes, kindFixed, kindString, kindRecord):
	case n.kind == kindRecord:
		const name = "io.debezium.data.VariableScaleDecimal"
		if (n.name == name || connectName == name) && len(n.fields) == 2 && n.fields[0].of.kind == kindInt && n.fields[1].of.kind == kindBytes {
			return logical{meaning: variableDecimal, label: name}
		}
	case label == "uuid" && (n.kind == kindString || n.size == 16), label == "duration" && n.size == 12, label == "big-decimal" && n.kind == kindBytes:
		return logical{meaning: other, label: label, standard: true}
	case n.kind != kindString:
		return decimalOf(object)
	}
	return logical{}
}

func decimalOf(object map[string]any) logical {
	scale, hasScale := numberOf(object["scale"])
	precision, _ := numberOf(object["precision"])
	if object["logicalType"] == "decimal" && (hasScale || object["scale"] == nil) && scale >= 0 && precision >= max(scale, 1) && precision <= maxScale {
		return logical{meaning: decimal, label: "decimal", standard: true, scale: scale, precision: precision}
	}
	// Kafka Connect also has the scales that Avro forbids: negative ones, and those above the precision.
	parameters, _ := object["connect.parameters"].(map[string]any)
	scale, hasScale = numberOf(parameters["scale"])
	if object["connect.name"] == "org.apache.kafka.connect.data.Decimal" && hasScale && max(scale, -scale) <= maxScale {
		return logical{meaning: decimal, label: "decimal", scale: scale}
	}
	return logical{}
}

// isTime reports whether values are points in time.
func (l logical) isTime() bool { return l.meaning == instant || l.meaning == wallClock }
