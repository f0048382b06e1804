// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"

	"github.com/gust-stream/gust/dataflow"
)

func TestNamesOfColumns(t *testing.T) {
	type record struct {
		dataflow.Result[string, int64]
		UserID, HTTPStatus, URLs int
		Own                      int `db:"Own name" json:"other"`
		Skipped                  int `db:"-"`
		time.Time
	}
	if got := newSink[record](Server{}, "t", nil).target.Columns; strings.Join(got, ",") != "operator,key,start,end,value,user_id,http_status,urls,Own name,time" {
		t.Error(got)
	}
}

func TestMistakes(t *testing.T) {
	type row struct{ A int }
	df, server := dataflow.New("test"), Server{URL: "postgres://db"}
	rows := dataflow.From(df, "in", dataflow.Slice([]row{}))
	dataflow.To(rows, "a", Upsert[row](server, "t", "b"), dataflow.Tasks(2))
	dataflow.To(rows, "b", Upsert[row](Server{}, "t"))
	dataflow.To(dataflow.Map(rows, func(r row) int { return r.A }), "c", Insert[int](server, "t"))
	_, err := df.Build()
	for _, want := range []string{`the key has the column "b"`, "at most 1", "must not be empty", "needs the columns of a key", "must be structs"} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the error lacks %q: %v", want, err)
		}
	}
}

func FuzzDecodeHandle(f *testing.F) {
	f.Add(append([]byte(`{"version":1}`+"\n"), s2.Encode(nil, []byte("1\n"))...)) //nolint:staticcheck // Checkpoints store rows as S2.
	f.Add([]byte(`{"version":1}` + "\n\xff\xff\xff\xff\x0f"))
	f.Fuzz(func(t *testing.T, handle []byte) {
		if h, _, err := decodeHandle(handle); err == nil && h.Version != handleVersion {
			t.Errorf("accepted %+v", h)
		}
	})
}
