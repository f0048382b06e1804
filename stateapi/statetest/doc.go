// SPDX-License-Identifier: Apache-2.0

// Package statetest defines the contract of keyed state as tests. testdata/cases.json lists their steps and expected results for
// clients in any language, and [Run] runs them against a Go client. [Memory] implements the contract in memory, as the model for
// property tests and as a state for tests of bolts.
//
// A case has a stable number, a name, and steps. A case begins with a state that nobody has used: topology "case-<number>-" with
// something random, owner "alice", component "count", task 4 of 4 tasks, the default number of shards, encoder "bytes". A step
// does one thing ("do") on the state that the handle "by" has open ("a" where nothing is said). It must fail with "error"
// (fenced, unknownPrepare, encoder, tasks, tooLarge), or, without one, succeed.
//
//	open       opens; topology (a suffix), owner, component, task, tasks, encoder differ from the above if they are given
//	close      closes the handle's state
//	put        key, value
//	delete     key
//	get        key; want: the value, null if there must be none
//	all        iterates; want: all pairs, in any order
//	count      iterates; want: the number of keys, no key twice
//	prepare    txid
//	commit     txid
//	commitNow
//	rollback
//	fill       puts for each number from (with) to (without) its decimal digits as key, value followed by the digits as value
//	wipe       deletes those keys
//	holds      gets those keys: each has the value that fill gives it
//	lacks      gets those keys: there is none
//	kill       the server is killed and started again
//	stop       the server ends in order and is started again
//	retire     the server ends, loses its arena, and makes another one from its files
//
// Keys and values are given as a UTF-8 string, as {"hex": digits}, or as {"repeat": string, "length": bytes}, which repeats the
// string up to that length.
//
// testdata/expiry.json has the cases for a time to live, which [RunExpiry] runs. Each case has a [Clock], which its clients use in place of
// the machine's. There is also the error "denied", and these steps:
//
//	open       ttl and maxGap, in seconds, are the client's settings
//	pass       seconds pass
//	adjust     the time of day is set forward by seconds, or back, while no time passes
//
// This package is a part of gust's implementation, and is not meant to be imported.
package statetest
