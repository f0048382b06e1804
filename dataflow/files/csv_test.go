// SPDX-License-Identifier: Apache-2.0

package files

// This file tests the headers and values of CSV files.

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestFormsOfCSV(t *testing.T) {
	const second = "\"a,b;\n\"\"c\"\"\""
	for name, contents := range map[string]string{
		"semicolons":    "id;buyer_name;price\n1;Zoë;1.5\n2;" + second + ";20\n3;5\" disk;-3\n",
		"tabs":          "id\tbuyer_name\tprice\n1\tZoë\t1.5\n2\t" + second + "\t20\n3\t5\" disk\t-3\n",
		"other columns": "Price,note,Buyer Name,ID\n1.5,,Zoë,1\n20,x," + second + ",2.0\n-3,\"\",5\" disk,3\n",
		"padded":        "id , buyer_name , price\n1 , Zoë , 1.5\n2 , " + second + " , 20\n3 , 5\" disk , -3\n",
		"title":         "sep=,\nOrders of \"May,,\n,,\n" + ordersCSV + ",,\n",
		"trailing":      "id,buyer_name,price,,\n1,Zoë,1.5,,\n2," + second + ",20,\n3,5\" disk,-3\n",
		"joined":        strings.Replace(ordersCSV, "\n3", "\n"+byteOrderMark+"id,buyer_name,price\n3", 1),
		"quoted":        byteOrderMark + "\"id\",\"buyer_name\",\"price\"\n\"1\",\"Zoë\",\"1.5\"\n2," + second + ",20\n3,\"5\"\" disk\",\"-3\"",
	} {
		got, err := readAll(t, CSV[order], contents)
		expect(t, name, got, err)
	}
	got, err := readAll(t, CSV[order], "id:buyer_name:price\n1:Zoë:1,5\n2:"+second+":20\n3:5\" disk:-3\n", Separator(':'), DecimalComma())
	expect(t, "decimal comma", got, err)
}

func TestBadCSV(t *testing.T) {
	const header = "id,buyer_name,price\n"
	for contents, want := range map[string]string{
		ordersCSV + "4,x\n":                                  "line 6: it has 2 values, but the header has 3",
		header + "1,a,b,2\n":                                 "2: it has 4 values",
		header + "1,a,\"1,5\"\n":                             `2: column "price": "1,5" has a comma`,
		header + "1.000,a,1\n":                               `2: column "id": "1.000" is not a number of the type int`,
		header + "\n,a,1\n":                                  `3: column "id": it is empty`,
		header + "1,\"a\"b,1\n":                              "2: \"b\" follows a closing quote",
		header + "1,\"a,1\n2,b,2\n":                          "2: a quote is not closed",
		header + "1,\"a,1\n" + strings.Repeat("2,b,2\n", 20): "line 2 has a quote that is not closed within 100 bytes",
		"id,buyer\n1,a\n":                                    `no header with the columns ["buyer_name" "price"]; the closest line is "id,buyer"`,
		"id,price,buyer_name,Price\n":                        `has the column "Price" twice`,
	} {
		got, err := readAll(t, CSV[order], contents, MaxRecord(100))
		if text := strings.Join(got.bad, "\n"); !strings.Contains(text, want) && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: got %q and %v, want %s", contents, text, err, want)
		}
	}
	for _, contents := range []string{"", "\n\n", header} {
		if got, err := readAll(t, CSV[order], contents); err != nil || got.values != nil || got.bad != nil {
			t.Errorf("%q: got %v and %v", contents, got, err)
		}
	}
}

func TestAStrayQuoteSpoilsOnlyItsLine(t *testing.T) {
	const start = "id,buyer_name,price\n1,\"a,1\n"
	for rest, want := range map[string][]order{
		"2,b,2":                      {{2, "b", 2}},
		"2,b,2\n3,c,3\n":             {{2, "b", 2}, {3, "c", 3}},
		"2,b,2\n3,\"c\nd\",3\n4,e,4": {{2, "b", 2}, {3, "c\nd", 3}, {4, "e", 4}},
	} {
		got, err := readAll(t, CSV[order], start+rest)
		if diff := cmp.Diff(want, got.values); err != nil || diff != "" || len(got.bad) != 1 || !strings.Contains(got.bad[0], "line 2: a quote is not closed") {
			t.Errorf("before %q: %v %q\n%s", rest, err, got.bad, diff)
		}
	}
}

func TestTypesOfColumns(t *testing.T) {
	type Inner struct{ OK bool }
	type row struct {
		Inner
		At      time.Time
		For     time.Duration
		From    netip.Addr
		Size    *uint8
		Missing int      `csv:"gone,optional"`
		Ignored []string `csv:"-"`
	}
	got, err := readAll(t, CSV[row], "ok,at,for,from,size\nYes,2024-05-01 10:00,1m,10.0.0.1,7\n0,2024-05-01T12:00:00+02:00,0s,::1,\nno,01/02/2024,1s,::1,\n"+
		"no,2024-05-01,1s,::1,256\n")
	at := time.Date(2024, 5, 1, 10, 0, 0, 0, time.UTC)
	want := []row{
		{Inner: Inner{true}, At: at, For: time.Minute, From: netip.MustParseAddr("10.0.0.1"), Size: new(uint8(7))},
		{At: at, From: netip.IPv6Loopback()},
	}
	diff := cmp.Diff(want, got.values, cmp.Comparer(func(a, b netip.Addr) bool { return a == b }))
	if err != nil || diff != "" || len(got.bad) != 2 || !strings.Contains(got.bad[0], "files.TimeLayout") {
		t.Errorf("%v %q\n%s", err, got.bad, diff)
	}
	times, err := readAll(t, CSV[struct{ At time.Time }], "at\n01.05.2024 11:00\n", TimeLayout("02.01.2006 15:04", time.FixedZone("", 3600)))
	if err != nil || len(times.values) != 1 || !times.values[0].At.Equal(at) {
		t.Errorf("with a layout: %v, %v", times, err)
	}
}

func TestMistakes(t *testing.T) {
	second := func(_ any, err error) error { return err }
	for want, err := range map[string]error{
		"int is none":           second(CSV[int]("in").Describe()),
		"field Tags has":        second(CSV[struct{ Tags []string }]("in").Describe()),
		"two fields":            second(CSV[struct{ Ab, AB int }]("in").Describe()),
		"apply only to CSV":     second(JSONLines[order]("in", DecimalComma()).Describe()),
		"path is empty":         second(JSONLines[order]("").Describe()),
		"cannot be a separator": second(CSV[order]("in", Separator('"')).Describe()),
		"cannot end the name":   second(Sink[order]("out", nil, Extension("/x")).Describe()),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
