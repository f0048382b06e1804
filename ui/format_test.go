// SPDX-License-Identifier: Apache-2.0

// This file holds the formats against what Java prints.

package ui

import (
	"encoding/json"
	"math"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestFormats(t *testing.T) {
	t.Parallel()
	numbers, err := json.Marshal([]double{0, 128, 0.001, 0.00025, 9999999, 1e7, -1.25e10, double(math.NaN())})
	testbed.Must(t, err)
	links := logLinks{"http", 8000}
	for _, c := range [][2]any{
		{string(numbers), "[0.0,128.0,0.001,2.5E-4,9999999.0,1.0E7,-1.25E10,null]"},
		{fixed(0.0625), "0.063"},
		{fixed(1.0005), "1.001"},
		{fixed(2.00049), "2.000"},
		{uptime(0), ""},
		{uptime(60), "1m 0s"},
		{uptime(400*86400 + 61), "400d 0h 1m 1s"},
		{generics(map[string]float64{"gpu": 1, "gpu.big": 0.5, resourceCPU: 10}), "gpu=1.0 gpu.big=0.5"},
		{encoded("a b+*~/ü"), "a%20b%2B*%7E%2F%C3%BC"},
		{sanitized("1ü.x"), "_s__.x"},
		{links.daemonLog("::1", "nimbus"), "http://[::1]:8000/api/v1/daemonlog?file=nimbus.log"},
		{links.workerLog(`a/"><b>@c`, 1, "t&-1"), "http://a%2F%22%3E%3Cb%3E%40c:8000/api/v1/log?file=t%26-1%2F1%2Fworker.log"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}
