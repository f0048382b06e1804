// SPDX-License-Identifier: Apache-2.0

// This file writes numbers, times and names as Storm's UI does, and reads the parameters that many routes have.

package ui

import (
	"cmp"
	"maps"
	"math"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/javacompat"
)

const allTime = ":all-time"

// The resources that have keys of their own; all others are "generic".
const (
	resourceCPU     = "cpu.pcore.percent"
	resourceMemory  = "memory.mb"
	resourceOnHeap  = "onheap.memory.mb"
	resourceOffHeap = "offheap.memory.mb"
)

type object = map[string]any

// double is a number as Java prints it, 128.0 and 1.0E7: some readers take 128 for another type.
type double float64

func (d double) String() string { return javacompat.Double(float64(d)) }

// MarshalJSON writes null for what JSON has no number for.
func (d double) MarshalJSON() ([]byte, error) {
	if math.IsNaN(float64(d)) || math.IsInf(float64(d), 0) {
		return []byte("null"), nil
	}
	return []byte(d.String()), nil
}

// fixed has three decimals. Java rounds the shortest decimal form, and a half away from zero.
func fixed(f float64) string {
	if _, decimals, _ := strings.Cut(strconv.FormatFloat(f, 'f', -1, 64), "."); len(decimals) == 4 && decimals[3] == '5' {
		f += math.Copysign(1e-4, f)
	}
	return strconv.FormatFloat(f, 'f', 3, 64)
}

// uptime is "1d 0h 5m 0s"; no time is "".
func uptime(secs int32) string {
	var parts []string
	for i, per := range []int32{60, 60, 24, math.MaxInt32} {
		if secs > 0 {
			parts = append(parts, strconv.Itoa(int(secs%per))+"smhd"[i:i+1])
			secs /= per
		}
	}
	slices.Reverse(parts)
	return strings.Join(parts, " ")
}

func windowHint(window string) string {
	if window == allTime {
		return "All time"
	}
	secs, _ := strconv.ParseInt(window, 10, 32) // viewOf has checked it, or Nimbus made it
	return uptime(int32(secs))
}

// byLength gives the windows of a map, the shortest first.
func byLength[V any](windows map[string]V) []string {
	return slices.SortedFunc(maps.Keys(windows), func(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) })
}

// generics is "gpu=1.0 nic=2.0"; null where Nimbus has sent no map.
func generics(resources map[string]float64) any {
	if resources == nil {
		return nil
	}
	var parts []string
	for name, amount := range resources {
		if name != resourceCPU && name != resourceMemory && name != resourceOnHeap && name != resourceOffHeap {
			parts = append(parts, name+"="+double(amount).String())
		}
	}
	slices.SortFunc(parts, func(a, b string) int {
		return cmp.Compare(a[:strings.LastIndexByte(a, '=')], b[:strings.LastIndexByte(b, '=')])
	})
	return strings.Join(parts, " ")
}

// number is a value of a map, or null.
func number(m map[string]float64, key string) any {
	if f, ok := m[key]; ok {
		return double(f)
	}
	return nil
}

// encoded fits into a path as well as into a query. So a space is %20, where Storm's + is right only in a query.
func encoded(text string) string {
	text = url.QueryEscape(text)
	return strings.ReplaceAll(strings.ReplaceAll(strings.ReplaceAll(text, "+", "%20"), "%2A", "*"), "~", "%7E")
}

// each gives a list that is never null.
func each[T any](list []T, show func(T) object) []object {
	out := make([]object, len(list))
	for i, item := range list {
		out[i] = show(item)
	}
	return out
}

// with lays more keys into an object, and gives that.
func with(o, more object) object {
	maps.Copy(o, more)
	return o
}

// orEmpty stands in for an optional struct that is not there.
func orEmpty[T any](p *T) *T {
	if p == nil {
		return new(T)
	}
	return p
}

func isSystem(id string) bool { return strings.HasPrefix(id, "__") }

// view is what the query asks of statistics.
type view struct {
	window string // seconds, or allTime
	sys    bool   // with Storm's own components and streams
}

func viewOf(r *http.Request) (view, error) {
	query := r.URL.Query()
	v := view{window: cmp.Or(query.Get("window"), allTime), sys: strings.EqualFold(query.Get("sys"), "true") || query.Get("sys") == "1"}
	if _, err := strconv.ParseInt(v.window, 10, 32); err != nil && v.window != allTime {
		return v, refuse(http.StatusBadRequest, "window takes 600, 10800, 86400 or %s, not %q", allTime, v.window)
	}
	return v, nil
}

// logLinks makes links to the logviewer of a machine.
type logLinks struct {
	scheme string
	port   int64
}

func logLinksOf(conf config.Conf) logLinks {
	if port := conf.Int(config.LogviewerHttpsPort, 0); port > 0 {
		return logLinks{"https", port}
	}
	return logLinks{"http", conf.Int(config.LogviewerPort, 8000)}
}

func (l logLinks) link(host, route string) string {
	if !strings.Contains(host, ":") || net.ParseIP(host) == nil {
		host = encoded(host)
	}
	return l.scheme + "://" + net.JoinHostPort(host, strconv.FormatInt(l.port, 10)) + "/api/v1/" + route
}

func (l logLinks) daemonLog(host, daemon string) string {
	return l.link(host, "daemonlog?file="+daemon+".log")
}

func (l logLinks) workerFile(host string, port int32, id, file string) string {
	return l.link(host, "log?file="+encoded(id)+"%2F"+strconv.Itoa(int(port))+"%2F"+file)
}

func (l logLinks) workerLog(host string, port int32, id string) string {
	return l.workerFile(host, port, id, "worker.log")
}

func (l logLinks) dumps(host string, port int64, id string) string {
	return l.link(host, "dumps/"+encoded(id)+"/"+encoded(host+":"+strconv.FormatInt(port, 10)))
}

// named adds where the logviewers are.
func (l logLinks) named(o object) object {
	return with(o, object{"logviewerScheme": l.scheme, "logviewerPort": l.port})
}
