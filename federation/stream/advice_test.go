// SPDX-License-Identifier: Apache-2.0

// This file follows the advice of a refusal.

package stream

import (
	"strconv"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestUnsubscribingMakesRoomAtTheLimit(t *testing.T) {
	eu, us := pair(t)
	for i := range maxSubscribers {
		reader := us.subscribe("eu/notes", Subscription{Name: "reader" + strconv.Itoa(i)})
		_, err := reader.Next(t.Context(), 0)
		testbed.Must(t, err)
		reader.Close()
	}
	awaitRefusal(t, us.subscribe("eu/notes", Subscription{Name: "late"}), "gust stream unsubscribe")
	testbed.Until(t, "the owner to notice that the reader has left", func() bool { return us.Unsubscribe(t.Context(), "eu/notes", "reader0") == nil })
	late := us.subscribe("eu/notes", Subscription{Name: "late"})
	_, err := late.Next(t.Context(), 0)
	testbed.Must(t, err)
	eu.publish("notes", 0, 1, 0)
	same(t, upTo(t, late, 1).Rows, "[[0]]")
}
