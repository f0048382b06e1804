// SPDX-License-Identifier: Apache-2.0

// Package errcode names the causes on which one part of gust acts when another part reports them. A message is written for people, and
// its code travels beside it.
//
// text.go is the only place that derives a cause from the text of a message. It serves the senders that give no code, which are older
// releases, Storm's calls and the errors that components report. parts.go reads messages only to compose other messages.
//
// These codes are finer than those of thrift/extension, which tell a client only how to treat a refusal.
package errcode
