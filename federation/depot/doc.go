// SPDX-License-Identifier: Apache-2.0

// Package depot takes keyed states to other sites. A supervisor's Courier copies a state, and then each change before it is answered, through
// both gateways into the Depot of the other site. When a placement gives the task to that site, its Depot takes no more changes, and the Courier
// of the task's new supervisor fills the state from it before anybody may open that.
//
// Which copies there must be, and when a task may go, is decided in package span. Copies inside a site are stateapi/peer's.
package depot
