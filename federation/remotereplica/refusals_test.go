// SPDX-License-Identifier: Apache-2.0

// This file tests that refusals keep their codes between releases.

package remotereplica

import (
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/stateapi"
)

func TestRefusalsArriveWithTheirCodes(t *testing.T) {
	t.Parallel()
	// An older release sends only the text, and reads only that.
	older := func(err error) func(frameConn) {
		return func(l frameConn) { _ = l.send(frameHeader{Error: err.Error()}, nil) }
	}
	current := func(err error) func(frameConn) {
		return func(l frameConn) { _ = l.sendError(err) }
	}
	for i, c := range []struct {
		refuse func(frameConn)
		want   errcode.Code
	}{
		{current(errcode.New(errcode.NoReplica, "in other words")), errcode.NoReplica},
		{current(errors.New(ErrNoReplica.Error())), errcode.Other},
		{older(ErrNoReplica), errcode.NoReplica},
		{older(errCannotResume), errcode.CannotResume},
		{older(stateapi.ErrEncoder), errcode.OtherEncoder},
	} {
		near, far := net.Pipe()
		var sending sync.WaitGroup
		sending.Go(func() { c.refuse(newFrameConn(far)) })
		_, _, err := newFrameConn(near).receive(time.Minute)
		sending.Wait()
		if err == nil || errcode.Of(err) != c.want {
			t.Errorf("case %d: got %v with the code %s, want %s", i, err, errcode.Of(err), c.want)
		}
	}
}
