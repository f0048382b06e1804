// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file lets a source weigh the doubts of a JSON format that is called by another format.
//
// The outer format gives up at the error, and so leaves its value incomplete. A source that passes the record on therefore waives the
// doubt about that text, and decodes the record again.

import (
	"bytes"
	"errors"
	"slices"
	"sync"
)

// waivableError is a doubt about a text.
type waivableError struct {
	doubt   doubtError
	text    string
	waivers *waivers
}

func (e *waivableError) Error() string { return e.doubt.Error() }

func (e *waivableError) Unwrap() error { return e.doubt }

// waivers has the texts that one format decodes without a doubt, each once for every task that has asked for that.
type waivers struct {
	mu    sync.Mutex
	texts []string
}

func (w *waivers) has(text []byte) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.texts, func(waived string) bool { return waived == string(text) })
}

func (w *waivers) add(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.texts = append(w.texts, text)
}

func (w *waivers) remove(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := slices.Index(w.texts, text)
	w.texts = slices.Delete(w.texts, i, i+1)
}

// decodeAgain is weigh for the error of a format that may call JSON.
func (h *sourceHead[T]) decodeAgain(format Format[T], data []byte, value *T, first error) error {
	if !h.acceptsDoubtful {
		return h.weigh(first)
	}
	var waived []*waivableError
	defer func() {
		for _, e := range waived {
			e.waivers.remove(e.text)
		}
	}()
	for err := first; err != nil; {
		e, isWaivable := errors.AsType[*waivableError](err)
		if !isWaivable {
			return h.weigh(err)
		}
		if !slices.ContainsFunc(waived, func(earlier *waivableError) bool { return earlier.text == e.text }) {
			e.waivers.add(e.text)
			waived = append(waived, e)
		} else if repaired := withRepaired(data, []byte(e.text)); repaired != nil { // The format creates a new JSON for each call.
			data = repaired
		} else {
			return err
		}
		var zero T
		*value = zero
		err = format.Decode(data, value)
	}
	return nil
}

// withRepaired returns a record in which a text is UTF-8, or nil if that changes nothing.
func withRepaired(record, text []byte) []byte {
	repaired, _ := repairText(text)
	if bytes.Equal(repaired, text) || !bytes.Contains(record, text) {
		return nil
	}
	return bytes.ReplaceAll(record, text, repaired)
}
