// SPDX-License-Identifier: Apache-2.0

// This file writes figures that were not measured as null.

package monitor

import "encoding/json"

// UnknownRates says which fields of [Rates] were not measured. A component's Executed is known if its Emitted is.
type UnknownRates struct {
	Emitted  bool `json:"emitted,omitempty"`
	Acked    bool `json:"acked,omitempty"`
	Failed   bool `json:"failed,omitempty"`
	Latency  bool `json:"latency_ms,omitempty"`
	Capacity bool `json:"capacity,omitempty"`
}

// nullableRates replaces the fields of a Rates that is embedded more deeply in the same struct.
type nullableRates struct {
	Emitted  *float64 `json:"emitted"`
	Acked    *float64 `json:"acked"`
	Failed   *float64 `json:"failed"`
	Latency  *float64 `json:"latency_ms"`
	Capacity *float64 `json:"capacity"`
}

func nullIf(unknown bool, x float64) *float64 {
	if unknown {
		return nil
	}
	return &x
}

func (r Rates) nullable() nullableRates {
	u := r.Unknown
	return nullableRates{
		nullIf(u.Emitted, r.Emitted), nullIf(u.Acked, r.Acked), nullIf(u.Failed, r.Failed), nullIf(u.Latency, r.Latency), nullIf(u.Capacity, r.Capacity),
	}
}

// MarshalJSON writes unknown rates as null.
func (t Topology) MarshalJSON() ([]byte, error) {
	type plain Topology
	return json.Marshal(struct {
		plain
		nullableRates
	}{plain(t), t.nullable()})
}

// MarshalJSON writes unknown rates as null.
func (f Flow) MarshalJSON() ([]byte, error) {
	type plain Flow
	return json.Marshal(struct {
		plain
		nullableRates
		// This field hides the method of the embedded Topology, which would write only that.
		MarshalJSON struct{} `json:"-"`
	}{plain: plain(f), nullableRates: f.nullable()})
}

// MarshalJSON writes unknown rates as null.
func (c Component) MarshalJSON() ([]byte, error) {
	type plain Component
	return json.Marshal(struct {
		plain
		Executed *float64 `json:"executed"`
		nullableRates
	}{plain(c), nullIf(c.Unknown.Emitted, c.Executed), c.nullable()})
}

// MarshalJSON writes unknown rates as null.
func (e Edge) MarshalJSON() ([]byte, error) {
	type plain Edge
	return json.Marshal(struct {
		plain
		Rate   *float64 `json:"rate"`
		Failed *float64 `json:"failed"`
	}{plain(e), nullIf(e.Silent, e.Rate), nullIf(e.Silent, e.Failed)})
}
