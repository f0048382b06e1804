// SPDX-License-Identifier: Apache-2.0

// This file tests the refusal of a stream.

package sites

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/gust-stream/gust/internal/format/errcode"
)

func TestARefusalArrivesWithItsCode(t *testing.T) {
	refuse := func(context.Context, *Call) error { return errcode.New(errcode.Busy, "in other words") }
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "ab", nil)
		w.sites["b"].handlers["refuse"] = refuse
		_, err := w.sites["a"].Open(t.Context(), "b", "refuse", nil, new(struct{}))
		if errcode.Of(err) != errcode.Busy {
			t.Errorf("got %v with the code %s", err, errcode.Of(err))
		}
		if _, err := w.sites["a"].Open(t.Context(), "b", "other", nil, new(struct{})); !errcode.LacksStreamKind.InError(err) {
			t.Errorf("an unknown kind gave %v", err)
		}
		err = w.sites["b"].takeRelayed(t.Context(), nil, relayPath{"x", "a", "b"})
		if !isRejection(err) || !isRejection(errcode.Received("", errors.New(err.Error()))) {
			t.Errorf("%v is no rejection, by its code or by its text", err)
		}
	})
}
