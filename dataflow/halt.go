// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file marks the errors that stop a job.

import (
	"errors"

	"github.com/gust-stream/gust/dataflow/internal/engine"
)

// Halt marks an error that a rollback cannot cure, such as a transaction that has expired. When an operator or a connector returns it, the
// job stops and reports the error instead of trying again. A function that cannot return an error, such as that of [Map], may panic with
// it. Halt returns nil, and an error that wraps [ErrUnavailable], unchanged.
func Halt(err error) error {
	if err == nil || errors.Is(err, ErrUnavailable) {
		return err
	}
	return haltError{err}
}

type haltError struct{ error }

func (e haltError) Unwrap() []error { return []error{e.error, engine.ErrHalted} }
