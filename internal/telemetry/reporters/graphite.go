// SPDX-License-Identifier: Apache-2.0

// This file sends a report in Graphite's plain-text protocol, as Dropwizard's GraphiteReporter does.

package reporters

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unicode"
)

// sendGraphite opens a connection for each report, so the host's name is resolved again and a restarted server needs no special case.
func (r *Reporter) sendGraphite(ctx context.Context, now time.Time, rows []*row) error {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	conn, err := r.dial(ctx)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })() // it fails only on a closed connection
	if r.UDP {
		return errors.Join(r.writeGraphite(conn, now, rows), conn.Close())
	}
	buffered := bufio.NewWriterSize(conn, 32<<10)
	if err = r.writeGraphite(buffered, now, rows); err == nil {
		err = buffered.Flush()
	}
	if tcp, ok := conn.(*net.TCPConn); ok && err != nil {
		_ = tcp.SetLinger(0) // Otherwise the kernel would keep the unsent data for a server that does not read.
	}
	return errors.Join(err, conn.Close())
}

// dial prefers IPv4 for UDP, as Java does, because a datagram does not reveal that nobody listens on the host's other address.
func (r *Reporter) dial(ctx context.Context) (net.Conn, error) {
	var dialer net.Dialer
	address := net.JoinHostPort(strings.Trim(r.Host, "[]"), strconv.Itoa(r.Port))
	if !r.UDP {
		return dialer.DialContext(ctx, "tcp", address)
	}
	if conn, err := dialer.DialContext(ctx, "udp4", address); err == nil {
		return conn, nil
	}
	return dialer.DialContext(ctx, "udp", address)
}

// writeGraphite writes each line with a call of its own, which over UDP is one datagram.
func (r *Reporter) writeGraphite(out io.Writer, now time.Time, rows []*row) error {
	for _, m := range rows {
		for _, line := range graphiteLines(m) {
			_, err := fmt.Fprintf(out, "%s %s %d\n", graphiteName(r.Prefix, m.Path, m.Name, line.suffix), line.value, now.Unix())
			if err != nil && !errors.Is(err, syscall.EMSGSIZE) { // One name that fits no datagram must not cost the others.
				return err
			}
		}
	}
	return nil
}

type graphiteLine struct{ suffix, value string }

func graphiteLines(m *row) (lines []graphiteLine) {
	fields := m.fields()
	if f, ok := decimal(m.Value); ok {
		fields = []field{{"", f}}
	} else if m.Kind == Gauge {
		lines = []graphiteLine{{"", gaugeText(m.Value)}}
	} else {
		lines = []graphiteLine{{"count", strconv.FormatInt(m.Count, 10)}}
	}
	for _, f := range fields {
		if !math.IsNaN(f.value) && !math.IsInf(f.value, 0) {
			lines = append(lines, graphiteLine{f.name, strconv.FormatFloat(f.value, 'f', 2, 64)})
		}
	}
	return lines
}

// graphiteName joins the parts that are not empty, and replaces each run of white space by a dash. Unlike Dropwizard, it also replaces
// control characters and the white space of Unicode, at which Graphite splits a line too.
func graphiteName(parts ...string) string {
	name := strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ".")
	words := strings.FieldsFunc(strings.ToValidUTF8(name, "?"), func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	return strings.Join(words, "-")
}
