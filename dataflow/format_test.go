// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file compares the JSON format with package encoding/json.

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"
)

type formatSample struct {
	Name  string `json:"name"`
	Count int8   `json:"count,omitempty"`
	ID    int64  `json:"id,string"`
	Price float64
	At    time.Time
	Tags  map[string]any
	Raw   []byte
	Next  *formatSample
}

func TestJSONBehavesLikeTheStandardLibrary(t *testing.T) {
	for _, text := range []string{
		`{"name":"<é\n\ud83d\ude00>","count":3,"id":"12","Price":1e21,"At":"2024-02-29T10:00:00.5+01:00","Raw":"AQI="}`,
		` {"NAME":"case","unknown":[1,{"a":null}],"Next":{"name":null},"Tags":{"b":1,"a":[true]}} ` + "\r\n",
		`{"name":"a","name":"b"}`, `null`, `{"Price":1e-7}`,
		``, `{`, `{"name":"a"} x`, `{"name":"a",}`, `{"count":128}`, `{"count":1.5}`, `{"count":01}`, `{"name":1}`, `[]`,
		`{"At":"yesterday"}`, `{"unknown":tru}`, "{\"name\":\"a\nb\"}",
		`{"unknown":` + strings.Repeat("[", maxJSONDepth) + strings.Repeat("]", maxJSONDepth) + "}",
	} {
		var got, want formatSample
		data := []byte(text)
		err, wantErr := JSON[formatSample]().Decode(data, &got), json.Unmarshal([]byte(text), &want)
		if (err == nil) != (wantErr == nil) {
			t.Errorf("%.80q: error %v, want %v", text, err, wantErr)
		}
		if err != nil {
			continue
		}
		clear(data)
		rigEqual(t, got, want)
		encoded, err := JSON[formatSample]().Append([]byte("x"), &got)
		wantEncoded, wantErr := json.Marshal(&want)
		if err != nil || wantErr != nil {
			t.Fatal(err, wantErr)
		}
		rigEqual(t, string(encoded), "x"+string(wantEncoded))
	}
}

func TestBytesAndTextKeepNoReference(t *testing.T) {
	var raw []byte
	var text string
	data := []byte("ab")
	errs := []error{Bytes().Decode(data, &raw), Text().Decode(data, &text)}
	clear(data)
	data, err := Bytes().Append(nil, &raw)
	data, err2 := Text().Append(data, &text)
	if string(data) != "abab" || slices.ContainsFunc(append(errs, err, err2), func(err error) bool { return err != nil }) {
		t.Fatal(data, errs, err, err2)
	}
}

func BenchmarkDecodeJSON(b *testing.B) {
	type event struct {
		User   string `json:"user_id"`
		Page   string `json:"page_id"`
		Ad     string `json:"ad_id"`
		AdType string `json:"ad_type"`
		Type   string `json:"event_type"`
		Time   int64  `json:"event_time"`
		IP     string `json:"ip_address"`
	}
	const id = `"0f8fad5b-d9cb-469f-a165-70867728950e"`
	data := []byte(`{"user_id":` + id + `,"page_id":` + id + `,"ad_id":` + id +
		`,"ad_type":"banner","event_type":"view","event_time":1700000000000,"ip_address":"192.0.2.1"}`)
	for name, decode := range map[string]func([]byte, *event) error{
		"format": JSON[event]().Decode, "standard": func(data []byte, e *event) error { return json.Unmarshal(data, e) },
	} {
		b.Run(name, func(b *testing.B) {
			for e := new(event); b.Loop(); *e = (event{}) {
				if err := decode(data, e); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
