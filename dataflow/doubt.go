// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file handles the records that could be decoded, but were probably misunderstood.

import (
	"errors"
	"fmt"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// doubtError says why a value that has been decoded completely may be wrong.
type doubtError string

func (e doubtError) Error() string { return string(e) }

const (
	errNotUTF8       doubtError = "it is not in UTF-8, and its other bytes would be taken for Latin-1"
	errHalfCharacter doubtError = "it has half of a surrogate pair, which would be read as U+FFFD"
	errNoMemberFits  doubtError = "none of its members fits a field, so all fields would be zero"
	errEpoch         doubtError = "its event time is in January or February of 1970; the field may be missing, or have another name or unit"
)

// RejectDoubtful states the default, by which a source treats a doubtful record like one that cannot be decoded: see [Rejected]. A record is
// doubtful in these cases:
//   - Its JSON is not in UTF-8, or has half of a surrogate pair.
//   - It is null, or an object of which no member fits a field of the struct.
//   - Its [EventTime] is the Unix epoch, or what a current time in seconds gives if it is taken for milliseconds.
func RejectDoubtful() Option {
	return Option{"RejectDoubtful", func(_ *node, o *options) { o.acceptsDoubtful = false }}
}

// AcceptDoubtful makes a source pass on the records that [RejectDoubtful] describes. A CSV source then also guesses the offset of a time
// that occurs twice when the clocks go back, instead of halting.
func AcceptDoubtful() Option {
	return Option{"AcceptDoubtful", func(_ *node, o *options) { o.acceptsDoubtful = true }}
}

// nearEpoch reports whether a time in milliseconds is that of a missing number, or a number of seconds between the years 2001 and 2096.
func nearEpoch(millis int64) bool {
	if millis >= 4e9 {
		return false
	}
	return millis == 0 || millis >= 1e9
}

// weigh returns nil if a record is to be passed on in spite of an error, and otherwise that error with its remedy.
func (h *sourceHead[T]) weigh(err error) error {
	_, isDoubt := errors.AsType[doubtError](err)
	switch {
	case !isDoubt && !errors.Is(err, gotype.ErrAmbiguous):
		return err
	case h.acceptsDoubtful:
		return nil
	}
	return fmt.Errorf("%w; to read such records as they are, give the source the option dataflow.AcceptDoubtful", err)
}

// doubtEmitted reports errEpoch for a record that has no bytes and no offset, such as a spout's, and so cannot be rejected.
func (h *sourceHead[T]) doubtEmitted() {
	isMadeUp := h.info.Kind == "slice" || h.info.Kind == "generator" || h.info.Kind == "test" // Their times often begin at 0.
	if isMadeUp || h.acceptsDoubtful || h.now.Before(h.doubtAt) {
		return
	}
	h.doubtAt = h.now.Add(warnEvery)
	err := fmt.Errorf("a record of split %q may have been misunderstood: %w; if that time is right, give the source the option "+
		"dataflow.AcceptDoubtful", h.output.split.ID, errEpoch)
	h.task.Log().Warn("passing on a record that may have been misunderstood", zap.Error(err))
	if h.reportError != nil {
		h.reportError(err)
	}
}
