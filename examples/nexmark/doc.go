// SPDX-License-Identifier: Apache-2.0

// Command nexmark runs a query of the Nexmark benchmark as a dataflow in one process, with a checkpoint every second.
//
//	go run ./examples/nexmark --query 5 --events 50000000
//
// Nexmark models an auction site. Of every 50 events, one is a new person, three are new auctions and 46 are bids. Each kind has a source of
// its own, and a query reads only those that it needs. The queries show these parts of package dataflow:
//
//	 1  Convert each bid to euros.                                 Map
//	 2  Select the bids for certain auctions.                      Filter
//	 3  Find who sells in one category in three states.            Union, Process
//	 5  Find the auction with the most bids in the last 10 s.      Sliding, Count, Reduce
//	 7  Find the highest bid in each period of 10 s.               Tumbling, Reduce
//	 8  Find those who sell in the period in which they joined.    Join
//	11  Count the bids in each of a bidder's sessions.             Sessions
//
// The last line of the output has the number of results, and a checksum that does not depend on their order.
//
// With --state, the run stops with a checkpoint after its events, and leaves its windows open. A run with the same directory and more events
// continues from there, and reports the further results.
package main
