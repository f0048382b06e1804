// SPDX-License-Identifier: Apache-2.0

// This file lets a supervisor withhold the slots whose ports other programs have. Storm has no counterpart.

package cluster

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/thrift/storm"
)

const takenPortsMeta = "gust.ports.taken"

// WithholdPorts takes ports out of those that a supervisor's entry offers, and notes that other programs have them.
func WithholdPorts(info *storm.SupervisorInfo, ports []int64) {
	if len(ports) == 0 {
		return
	}
	info.Meta = slices.DeleteFunc(slices.Clone(info.Meta), func(port int64) bool { return slices.Contains(ports, port) })
	var texts []string
	for _, port := range ports {
		texts = append(texts, strconv.FormatInt(port, 10))
	}
	setMeta(info, takenPortsMeta, strings.Join(texts, " "))
}

// WithheldPorts returns the ports that WithholdPorts has noted. info may be nil.
func WithheldPorts(info *storm.SupervisorInfo) (ports []int64) {
	if info == nil {
		return nil
	}
	for text := range strings.FieldsSeq(info.SchedulerMeta[takenPortsMeta]) {
		if port, err := strconv.ParseUint(text, 10, 16); err == nil {
			ports = append(ports, int64(port))
		}
	}
	return ports
}
