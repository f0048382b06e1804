// SPDX-License-Identifier: Apache-2.0

// Package machines defines the calls with which operators drain machines and see what runs on them. nimbus/internal/drain describes the protocol.
package machines
