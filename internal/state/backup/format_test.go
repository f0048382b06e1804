// SPDX-License-Identifier: Apache-2.0

// This file tests that stored exports keep opening, and that the decoders withstand any input.

package backup

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

// sampleDir has two exports of format version 1, of which the second has a delta. They must never be written again.
const sampleDir = Dir("testdata/version1")

// sampleStates returns the content of the first or the second sample export.
func sampleStates(t *testing.T, second bool) states {
	t.Helper()
	var s states
	for _, kind := range []string{"fixed", "packed", "records"} {
		image, err := os.ReadFile("../../../stateapi/segment/testdata/" + kind + ".segment")
		noError(t, err)
		if second {
			segment.SetPosition(image, 4711)
			segment.Seal(image[:segment.Length(image)])
		}
		var batch stateapi.Batch
		batch.Put([]byte(kind), []byte("patched"))
		s = append(s, []relay.Record{
			{Kind: relay.Image, Prefix: segment.Prefix(image), Depth: segment.Depth(image), Data: image}, {Kind: relay.Batch, Data: batch.Bytes()},
		})
	}
	return s
}

func TestTheSampleKeepsOpening(t *testing.T) {
	catalog, err := ReadCatalog(t.Context(), sampleDir)
	if noError(t, err); len(catalog.Exports) != 2 {
		t.Fatalf("the sample has the exports %+v", catalog.Exports)
	}
	for i, e := range catalog.Exports {
		expect(t, sampleDir, e.ID, sampleStates(t, i == 1))
		noError(t, Verify(t.Context(), sampleDir, e.Manifest, Options{}))
		want := stateapi.Definition{Topology: "words", Owner: "ann", Component: "count", Task: 2, Tasks: 3, Shards: 32, Encoder: "bytes"}
		if s := e.Manifest.Summary(); e.Manifest.States[2].Definition != want || s.Source != (Source{Topology: "words", Owner: "ann"}) || *s.Checkpoint != 41 {
			t.Errorf("export %d is %+v", i, e.Manifest)
		}
	}
}

// Older releases would import the states of all sites into one, so they must refuse such an export, and only such a one.
func TestOnlyAnExportOfSeveralSitesHasVersion2(t *testing.T) {
	store := newMemory()
	text := store.files[randomStates(1, 10).mustExport(t, store, ExportOptions{}).ID+manifestSuffix]
	m, err := decodeManifest(text)
	noError(t, err)
	if !bytes.Contains(text, []byte(`"version":1,`)) {
		t.Errorf("an export of one site is %.100s", text)
	}
	m.States[0].Site = "us"
	text, err = encodeManifest(m)
	noError(t, err)
	if _, err := decodeManifest(text); !errors.Is(err, ErrDamaged) {
		t.Errorf("a state without a site gives %v", err)
	}
	m.States[1].Site = "eu"
	text, err = encodeManifest(m)
	noError(t, err)
	m, err = decodeManifest(text)
	noError(t, err)
	if s := m.Summary(); !bytes.Contains(text, []byte(`"version":2,`)) || !slices.Equal(s.Sites, []string{"eu", "us"}) || s.Checkpoint != nil {
		t.Errorf("an export of two sites is %+v: %.100s", s, text)
	}
}

func TestVerifyChecksTheImages(t *testing.T) {
	store := newMemory()
	m, err := decodeManifest(store.files[randomStates(1, 1000).mustExport(t, store, ExportOptions{}).ID+manifestSuffix])
	if noError(t, err); Verify(t.Context(), store, m, Options{}) == nil {
		t.Error("random bytes pass for images")
	}
}

func TestAnAmbiguousLocationNeedsAnID(t *testing.T) {
	store := newMemory()
	for _, topology := range []string{"one", "two"} {
		_, err := randomStates(1, 10).export(t.Context(), store, topology, ExportOptions{})
		noError(t, err)
	}
	catalog, err := ReadCatalog(t.Context(), store)
	noError(t, err)
	if m, err := catalog.Choose("", "one"); err != nil || m.Topology != "one" {
		t.Errorf("for the name one, it chooses %+v: %v", m, err)
	}
	if _, err := catalog.Choose("", "three"); err == nil || !strings.Contains(err.Error(), "--export") {
		t.Errorf("for another name, it gives %v", err)
	}
}

func FuzzFormat(f *testing.F) {
	paths, _ := filepath.Glob(string(sampleDir) + "/*" + manifestSuffix)
	for _, path := range paths {
		text, _ := os.ReadFile(path)
		f.Add(text, []byte(`[{"kind":1,"data":{"f":"x","o":0,"l":1,"s":"0"}}]`))
	}
	f.Add(bytes.Repeat([]byte("0123456789"), 60), []byte{3, 2, 'a', 'b', 0x80, 1, 1, 'c'})
	f.Add([]byte(`{"parts":{"../x":{"size":1}},"states":[{}]}`), []byte{0xff})
	f.Fuzz(func(t *testing.T, a, b []byte) {
		if id, _, ok := parseName(string(a)); ok && !bytes.HasPrefix(a, []byte(id)) {
			t.Errorf("the file %q belongs to the export %q", a, id)
		}
		wrapped := []byte(`{"format":"` + formatName + `","version":1,"checksum":"` + checksum(a) + `","export":` + string(a) + `}`)
		for _, text := range [][]byte{a, wrapped} {
			if m, err := decodeManifest(text); err == nil {
				m.Summary()
				_, _ = m.decodeIndex(b)
			}
		}
		next := slices.Clone(a)
		_ = applyDelta(next, b)
		delta, ok := appendDelta(nil, a, next, 2*len(a)+32)
		again := slices.Clone(a)
		if err := applyDelta(again, delta); !ok || err != nil || !bytes.Equal(again, next) {
			t.Errorf("the delta from %x to %x is %x: %v", a, next, delta, err)
		}
	})
}
