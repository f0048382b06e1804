// SPDX-License-Identifier: Apache-2.0

// This file tests commands that use one location at the same time.

package backup

import (
	"context"
	"strings"
	"testing"
)

// interleaved is a Store that runs another command after each of its own writes and listings.
type interleaved struct {
	Store
	after func(name string) // name is "" for a listing
}

func (s interleaved) Put(ctx context.Context, name string, data []byte) error {
	defer s.after(name)
	return s.Store.Put(ctx, name, data)
}

func (s interleaved) List(ctx context.Context) (map[string]int64, error) {
	defer s.after("")
	return s.Store.List(ctx)
}

// TestOverlappingExportsLeaveAnExport lets one export prune just after a later one has written its manifest. That one then withdraws.
func TestOverlappingExportsLeaveAnExport(t *testing.T) {
	store, s := newMemory(), randomStates(2, 1000)
	s.mustExport(t, store, ExportOptions{})
	s = s.changed()
	first := s.mustExport(t, store, ExportOptions{})
	m, err := decodeManifest(store.files[first.ID+manifestSuffix])
	noError(t, err)
	_, _ = s.export(t.Context(), interleaved{store, func(name string) { // it may fail
		if strings.HasSuffix(name, manifestSuffix) {
			_, err := prune(t.Context(), store, m, 1, false)
			noError(t, err)
		}
	}}, "words", ExportOptions{})
	expect(t, store, first.ID, s)
}

func TestAPrunedExportIsNotTakenForADamagedOne(t *testing.T) {
	store, s := Dir(t.TempDir()), randomStates(2, 1000)
	s.mustExport(t, store, ExportOptions{})
	newest := ""
	catalog, err := ReadCatalog(t.Context(), interleaved{store, func(string) {
		if newest == "" {
			newest = s.mustExport(t, store, ExportOptions{Keep: 1}).ID
		}
	}})
	noError(t, err)
	if m, err := catalog.Choose("", "words"); err != nil || m.ID != newest || len(catalog.Exports) != 1 {
		t.Errorf("the catalog has %+v: %v", catalog.Exports, err)
	}
}
