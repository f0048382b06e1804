// SPDX-License-Identifier: Apache-2.0

// This file tests that a state keeps its encoder when the Java provider opens it in a site that has only a remote replica.

package remotereplica

import (
	"errors"
	"testing"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// openAsJava opens the state as the Java provider does: with its own encoder, and if that is refused, with the fixture's.
func (s *site) openAsJava(t *testing.T) (session uint64) {
	t.Helper()
	def := definition("count")
	def.Encoder = fieldstate.KeyValueEncoder
	often.Until(t, "the state to open", func() bool {
		opened, err := s.store.Open(t.Context(), def, 0)
		if session = opened.Session; errors.Is(err, stateapi.ErrEncoder) {
			session, err = s.open(t, "count"), nil
		}
		return err == nil
	})
	return session
}

func TestAStateKeepsItsEncoderAcrossSites(t *testing.T) {
	t.Parallel()
	for _, encoder := range []string{definition("count").Encoder, fieldstate.KeyValueEncoder} {
		eu, us := startPair(t, withStandby(multisite.Wait))
		if encoder != fieldstate.KeyValueEncoder {
			eu.open(t, "count")
		}
		testbed.Must(t, eu.write(t.Context(), eu.openAsJava(t), put("a", "1")))
		check := func(s *site) (session uint64) {
			session = s.openAsJava(t)
			record, err := s.StateWord(t.Context(), definition("count").Name)
			if got := s.get(t, session, "a"); err != nil || got != "1" || record.Def.Encoder != encoder {
				t.Fatalf("in %s, a is %q with the encoder %q, want %q: %v", s.name, got, record.Def.Encoder, encoder, err)
			}
			return session
		}
		eu.wipe(t, "us")
		testbed.Must(t, eu.write(t.Context(), check(eu), put("b", "2")))
		takeOver(t, us)
		check(us)
	}
}
