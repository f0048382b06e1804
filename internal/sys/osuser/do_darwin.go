// SPDX-License-Identifier: Apache-2.0

package osuser

// This file stands in on macOS, where a single thread cannot take a user's rights.

import (
	"errors"
	"fmt"
)

// Do runs work if a is nil, which stands for this process's own user.
func (a *Account) Do(work func() error) error {
	if a == nil {
		return work()
	}
	return fmt.Errorf("act as user %s: %w", a.Name, errors.ErrUnsupported)
}
