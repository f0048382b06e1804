// SPDX-License-Identifier: Apache-2.0

// This file ends a test whose set-up has failed.

package testbed

import (
	"errors"
	"testing"
)

// Must ends the test if any of the errors is not nil.
func Must(tb testing.TB, errs ...error) {
	tb.Helper()
	if err := errors.Join(errs...); err != nil {
		tb.Fatal(err)
	}
}
