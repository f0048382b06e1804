// SPDX-License-Identifier: Apache-2.0

// The tokens that a worker holds.

package workertoken

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// Holder keeps a worker's current tokens. The zero value has none. It is safe for concurrent use.
type Holder struct {
	mu     sync.Mutex
	tokens map[Service]Token
}

// Set takes the tokens from a topology's credentials. Where one is missing or unreadable, the previous one stays in use.
func (h *Holder) Set(ctx context.Context, credentials map[string]string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var errs []error
	for _, service := range Services() {
		credential, ok := credentials[CredentialKey(service)]
		if !ok {
			continue
		}
		token, err := Parse(ctx, credential)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", CredentialKey(service), err))
			continue
		}
		if h.tokens == nil {
			h.tokens = map[Service]Token{}
		}
		h.tokens[service] = token
	}
	return errors.Join(errs...)
}

// Login returns a function that yields the current login for a service, and reports whether there is one.
func (h *Holder) Login(service Service) func() (user, password string, ok bool) {
	return func() (string, string, bool) {
		h.mu.Lock()
		defer h.mu.Unlock()
		token, ok := h.tokens[service]
		return token.User, token.Password, ok
	}
}
