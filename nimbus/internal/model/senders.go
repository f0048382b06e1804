// SPDX-License-Identifier: Apache-2.0

// Which workers of a topology send to which.

package model

import "slices"

// SendersOn returns the other workers on a supervisor that have a component to which one on the given slot subscribes. Every engine
// connects them to that slot before it starts its spouts. It returns none for a dataflow, whose workers connect by other rules.
func (t *Topology) SendersOn(node string, to Slot) (senders []Slot) {
	if !t.Readable() || t.IsDataflow() {
		return nil
	}
	slots := t.LocalSlots()
	sources := map[string]bool{}
	for executor, at := range slots {
		bolt := t.Code.System.Bolts[t.Components[executor]]
		if SlotOf(at) != to || bolt == nil {
			continue
		}
		for input := range bolt.Common.Inputs {
			sources[input.ComponentId] = true
		}
	}
	for executor, at := range slots {
		from := SlotOf(at)
		isOtherWorker := from.Node == node && from != to
		if isOtherWorker && sources[t.Components[executor]] && !slices.Contains(senders, from) {
			senders = append(senders, from)
		}
	}
	return senders
}
