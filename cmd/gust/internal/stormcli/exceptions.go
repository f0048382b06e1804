// SPDX-License-Identifier: Apache-2.0

// This file makes Nimbus's exceptions readable.

package stormcli

import (
	"errors"

	"github.com/gust-stream/gust/thrift/storm"
)

// Explain replaces one of Nimbus's Thrift exceptions with its message. Other errors are returned unchanged.
func Explain(err error) error {
	var (
		notAlive *storm.NotAliveException
		alive    *storm.AlreadyAliveException
		invalid  *storm.InvalidTopologyException
		denied   *storm.AuthorizationException
	)
	switch {
	case errors.As(err, &notAlive):
		return errors.New(notAlive.Msg)
	case errors.As(err, &alive):
		return errors.New(alive.Msg)
	case errors.As(err, &invalid):
		return errors.New(invalid.Msg)
	case errors.As(err, &denied):
		return errors.New(denied.Msg)
	default:
		return err
	}
}
