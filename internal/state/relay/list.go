// SPDX-License-Identifier: Apache-2.0

// This file declares the operation that finds the states of a topology.

package relay

import "github.com/gust-stream/gust/stateapi"

// List returns the operation with which Nimbus lists the states of a scope.
func List() Op[struct{}, Listing] { return Op[struct{}, Listing]{Name: "list"} }

// Listing describes the states of a scope, sorted by component and task.
type Listing struct {
	// Scope has the owner that Nimbus has chosen, if the request named none.
	Scope   Scope   `json:"scope"`
	Site    string  `json:"site,omitempty"`
	Running bool    `json:"running"`
	States  []State `json:"states"`
	// Free is the room for further states.
	Free Room `json:"free,omitempty"`
}

// State is what a replica-set record says about a state.
type State struct {
	stateapi.Definition
	// Bolt is the component to which a state with a slash in its name belongs, if that is known.
	Bolt string `json:"bolt,omitempty"`
	// Routing is the stored form of the bolt's routing.Inputs, if they are known.
	Routing string `json:"routing,omitempty"`

	// Node is the primary. Ready is set if it is registered and has the whole state.
	Node  string `json:"node"`
	Ready bool   `json:"ready"`
	// Recovering is set while a new primary fetches the state. Missing lists the unreachable supervisors without which none can.
	Recovering bool     `json:"recovering,omitempty"`
	Missing    []string `json:"missing,omitempty"`
	// Replicas is the number of replicas that every shard has. Replicated is set if no further one is being made.
	Replicas   int  `json:"replicas"`
	Replicated bool `json:"replicated"`
	// Left names the site to which the task has gone with a newer state.
	Left string `json:"left,omitempty"`
	// Load is the id of the load with which the state began, if any.
	Load string `json:"load,omitempty"`
}
