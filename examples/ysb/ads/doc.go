// SPDX-License-Identifier: Apache-2.0

// Package ads has the events and the operators of the Yahoo Streaming Benchmark. Each source cycles through a pool of events, and stamps
// a time and a user on each. The events are the same in every run, and bench/flow/java/Ads.java generates them for other engines.
package ads
