// SPDX-License-Identifier: Apache-2.0

// Command ysb runs the Yahoo Streaming Benchmark as a dataflow in one process, with a checkpoint every second.
//
//	go run ./examples/ysb --events 300000000 --keys 100
//
// It keeps the views among the events, looks up the campaign of each ad, and counts the views of each campaign in windows of 10 seconds.
// With more than 100 keys, it counts all events by user instead. The last line of its output is "counted C", where C is the sum of all
// windows' results. Package ads has the events and the operators.
package main
