// SPDX-License-Identifier: Apache-2.0

// This file encodes usage reports. A large cluster sends hundreds of them a second, and as JSON objects they would take a tenth of Nimbus's
// CPU time. A report is the supervisor's id, followed for each worker by its topology's id, port, CPU, memory and processes. A string
// begins with its length, and each number has eight bytes in big-endian order.

package monitor

import (
	"encoding/binary"
	"errors"
	"math"
)

var errBadUsage = errors.New("read the usage report: it is truncated, or a CPU value is not a finite number")

// encode omits the workers' Supervisor and Host.
func (r UsageReport) encode() []byte {
	out := appendString(nil, r.Supervisor)
	for _, w := range r.Workers {
		out = appendString(out, w.Topology)
		for _, number := range [...]uint64{uint64(w.Port), math.Float64bits(w.CPU), w.Memory, uint64(w.Processes)} {
			out = binary.BigEndian.AppendUint64(out, number)
		}
	}
	return out
}

func appendString(out []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint64(out, uint64(len(s))), s...)
}

func decodeUsage(data []byte) (UsageReport, error) {
	bad := false
	take := func(length uint64) (part []byte) {
		if length > uint64(len(data)) {
			data, bad = nil, true
			return make([]byte, 8)
		}
		part, data = data[:length], data[length:]
		return part
	}
	number := func() uint64 { return binary.BigEndian.Uint64(take(8)) }
	r := UsageReport{Supervisor: string(take(number()))}
	for len(data) > 0 {
		w := WorkerUsage{Topology: string(take(number()))}
		w.Port, w.CPU = int32(number()), math.Float64frombits(number())
		w.Memory, w.Processes = number(), int(number())
		bad = bad || math.IsNaN(w.CPU) || math.IsInf(w.CPU, 0) // JSON cannot express them
		r.Workers = append(r.Workers, w)
	}
	if bad {
		return UsageReport{}, errBadUsage
	}
	return r, nil
}
