// SPDX-License-Identifier: Apache-2.0

//go:build live

package parquet

import (
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
	"github.com/gust-stream/gust/dataflow/files"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestDuckDBReadsTheOutput(t *testing.T) {
	library := testbed.NeedPart(t, "build/connectors/python", "make oracles")
	dir := t.TempDir()
	type row struct {
		dataflow.Result[string, int64]
		Note *string  `parquet:"note"`
		Tags []string `parquet:"tags,list"`
	}
	df, in := dataflow.New("test"), dataflowtest.NewInput[row]()
	dataflow.To(dataflow.From(df, "in", in), "out", files.FileSink(dir, Format[row]()))
	job := dataflowtest.Start(t, df)
	for n := range int64(30000) {
		r := row{Tags: []string{"é", strconv.FormatInt(n, 10)}}
		if r.Key, r.Value, r.Start, r.End = "k", n, time.Unix(n, 0), time.Unix(n+1, 0); n%3 == 0 {
			r.Note = new("")
		}
		if in.Send(r); n%10000 == 9999 {
			job.Drain()
			job.Restart()
		}
	}
	const script = `import sys; sys.path.insert(0, sys.argv[1]); import duckdb
print(duckdb.execute("""SELECT count(*), count(DISTINCT Value), count(note), bool_and(epoch(Start) = Value AND tags = ['é', Value::text] AND Key = 'k')
FROM read_parquet(?)""", [sys.argv[2] + "/part-*.parquet"]).fetchone())`
	if out, err := exec.CommandContext(t.Context(), "python3", "-c", script, library, dir).CombinedOutput(); string(out) != "(30000, 30000, 10000, True)\n" {
		t.Errorf("%v: %s", err, out)
	}
}
