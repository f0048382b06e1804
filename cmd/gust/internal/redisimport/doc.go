// SPDX-License-Identifier: Apache-2.0

// Package redisimport copies the keyed state that Storm's RedisKeyValueStateProvider has written into a gust cluster.
//
// Storm keeps three hashes for each state. COMPONENT-TASKID has the committed entries, COMPONENT-TASKID$prepare has the changes of a
// prepared checkpoint, and COMPONENT-TASKID$txid has the numbers of the last prepared and committed checkpoints. All three are carried over,
// together with the state of the checkpoint spout, which then decides an unfinished checkpoint as it would have done on Storm.
//
// The import only reads from Redis. It notes the checkpoints, waits, copies the states into a load (see package relay), and commits that
// only if Redis still has the same checkpoints. A failure or a crash before the commit therefore changes nothing on either side.
package redisimport
