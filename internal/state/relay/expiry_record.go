// SPDX-License-Identifier: Apache-2.0

// This file declares the operation that reads the record of a state's time to live.

package relay

// ExpiryRecord returns the operation with which a primary returns the value of expiry.Key, or nil if the state has no time to live.
func ExpiryRecord() Op[Task, []byte] { return Op[Task, []byte]{Name: "expiryRecord"} }
