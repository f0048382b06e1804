// SPDX-License-Identifier: Apache-2.0

// This file appends a report to one CSV file for each metric, as Dropwizard's CsvReporter does.

package reporters

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/telemetry/reporters/spec"
)

// maxFileName is the length in bytes to which the usual file systems limit a name.
const maxFileName = 255

// writeCSV writes as many of the files as it can, and returns the first error.
func (r *Reporter) writeCSV(now time.Time, rows []*row) error {
	if err := os.MkdirAll(r.Dir, 0o755); err != nil {
		return err
	}
	var first error
	for _, m := range rows {
		header, line := r.csvLine(m)
		first = cmp.Or(first, appendLine(filepath.Join(r.Dir, fileName(m.Name)), "t,"+header+"\n", fmt.Sprintf("%d,%s\n", now.Unix(), line)))
	}
	return first
}

func (r *Reporter) csvLine(m *row) (header, line string) {
	if m.Kind == Gauge {
		return "value", gaugeText(m.Value)
	}
	names, values := []string{"count"}, []string{strconv.FormatInt(m.Count, 10)}
	for _, f := range m.fields() {
		names, values = append(names, f.name), append(values, strconv.FormatFloat(f.value, 'f', 6, 64))
	}
	if m.Kind != Counter {
		names, values = append(names, "rate_unit"), append(values, r.rateUnit(m.Kind))
	}
	if m.Kind == Timer {
		names, values = append(names, "duration_unit"), append(values, spec.UnitName(r.DurationUnit))
	}
	return strings.Join(names, ","), strings.Join(values, ",")
}

// fileName returns the name of a metric's file, which is always a single path element. Dropwizard replaces slashes in the same way. A
// name that is too long ends in a hash of the whole, which keeps such names apart.
func fileName(metric string) string {
	const suffix = ".csv"
	name := printable(strings.ReplaceAll(strings.TrimPrefix(metric, "/"), "/", "."))
	if len(name)+len(suffix) <= maxFileName {
		return name + suffix
	}
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(metric)) // a hash never fails
	end := fmt.Sprintf("~%016x%s", hash.Sum64(), suffix)
	return strings.ToValidUTF8(name[:maxFileName-len(end)], "") + end
}

// appendLine begins an empty file with the header. It follows no link and waits for no pipe, because workers can write to the directory.
func appendLine(path, header, line string) error {
	file, err := regularfile.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE|syscall.O_NOFOLLOW, 0o644)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return errors.Join(err, file.Close())
	}
	if info.Size() == 0 {
		line = header + line
	}
	if n, err := file.WriteString(line); err != nil {
		if n > 0 { // A full disk has taken part of the line, which would spoil the next one.
			err = errors.Join(err, file.Truncate(info.Size()))
		}
		return errors.Join(err, file.Close())
	}
	return file.Close()
}
