// SPDX-License-Identifier: Apache-2.0

// This file holds the inventories, in which supervisors list the keyed states that they hold.

package statestore

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/stateapi"
)

// inventoriesDir has a child for each supervisor that holds keyed state. The child outlasts the supervisor's session.
const inventoriesDir = "/gust-state"

// inventoryVersion is the version of an inventory's format.
const inventoryVersion = 2

// Inventory lists the keyed states that a supervisor holds.
type Inventory struct {
	Version    int              `json:"version"`
	Host       string           `json:"host"`
	Components []StateComponent `json:"components"`
	// Work lists the states that the supervisor is fetching, or is writing to disk after that.
	Work []StateWork `json:"work,omitempty"`
}

// StateWork is the progress of long work on one state.
type StateWork struct {
	State stateapi.Name  `json:"state"`
	Phase stateapi.Phase `json:"phase"`
	Done  int64          `json:"done"`            // in bytes
	Total int64          `json:"total,omitempty"` // an estimate, or 0
}

// StateComponent summarizes the states of one component's tasks on one supervisor.
type StateComponent struct {
	Topology  string  `json:"topology"`
	Owner     string  `json:"owner"`
	Component string  `json:"component"`
	Tasks     int32   `json:"tasks"` // the component's task count when its states were created
	Here      []int32 `json:"here"`  // the indexes of the tasks whose state is on this supervisor, ascending from 0
	Entries   uint64  `json:"entries"`
	Bytes     uint64  `json:"bytes"`  // memory in use
	Opened    int64   `json:"opened"` // when a task last opened one, milliseconds since 1970
	// Committed is when a task last committed, in milliseconds since 1970. Like the sizes, it lags by up to a minute. Zero means unknown.
	Committed int64 `json:"committed,omitempty"`
	// Label describes the type of a dataflow's state. It is empty for other states, and until a checkpoint has been committed.
	Label string `json:"label,omitempty"`
}

// Name returns the name of the state of one of the component's tasks.
func (c StateComponent) Name(task int32) stateapi.Name {
	return stateapi.Name{Topology: c.Topology, Owner: c.Owner, Component: c.Component, Task: task}
}

// Without returns the summary without some tasks. It estimates the sizes of the others, because only their sum is known.
func (c StateComponent) Without(unwanted func(stateapi.Name) bool) StateComponent {
	before := uint64(len(c.Here))
	c.Here = slices.DeleteFunc(slices.Clone(c.Here), func(task int32) bool { return unwanted(c.Name(task)) })
	if after := uint64(len(c.Here)); after < before {
		c.Entries, c.Bytes = c.Entries*after/before, c.Bytes*after/before
	}
	return c
}

// SetInventory writes a supervisor's inventory, which stays when the supervisor stops.
func (s *Store) SetInventory(ctx context.Context, supervisorID string, report Inventory) error {
	node, err := znode.Child(inventoriesDir, supervisorID)
	if err != nil {
		return err
	}
	report.Version = inventoryVersion
	text, err := json.Marshal(report)
	if err != nil {
		return fmt.Errorf("write %s: %w", node, err)
	}
	data, err := znode.Pack(text)
	if err != nil {
		return fmt.Errorf("write %s: %w", node, err)
	}
	return s.nodes.Set(ctx, node, data)
}

// Inventories returns all inventories by supervisor id. It logs and skips an inventory that cannot be decoded.
func (s *Store) Inventories(ctx context.Context) (map[string]Inventory, error) {
	ids, err := s.nodes.Children(ctx, inventoriesDir)
	if err != nil {
		return nil, err
	}
	reports := make(map[string]Inventory, len(ids))
	reserve := znode.NewReserve(znode.MaxPayload)
	for _, id := range ids {
		data, err := s.nodes.Get(ctx, inventoriesDir+"/"+id)
		if err != nil {
			return nil, err
		}
		if data == nil {
			continue // it was removed between the two reads
		}
		report, err := decodeInventory(data, reserve)
		if err != nil {
			s.nodes.Log().Warn("skipping a supervisor's inventory of keyed states that cannot be decoded", zap.String("node", id), zap.Error(err))
			continue
		}
		reports[id] = report
	}
	return reports, nil
}

// Inventory returns a supervisor's inventory, which is empty if it has written none.
func (s *Store) Inventory(ctx context.Context, supervisorID string) (Inventory, error) {
	node, err := znode.Child(inventoriesDir, supervisorID)
	if err != nil {
		return Inventory{}, err
	}
	data, err := s.nodes.Get(ctx, node)
	if err != nil || data == nil {
		return Inventory{}, err
	}
	return decodeInventory(data, nil)
}

func decodeInventory(data []byte, reserve *znode.Reserve) (Inventory, error) {
	var report Inventory
	text, err := znode.UnpackText[Inventory](data, reserve)
	if err != nil {
		return report, err
	}
	if err := json.Unmarshal(text, &report); err != nil {
		return report, err
	}
	if report.Version != inventoryVersion {
		return report, fmt.Errorf("version %d, known is %d", report.Version, inventoryVersion)
	}
	return report, nil
}

// RemoveInventory removes a supervisor's inventory.
func (s *Store) RemoveInventory(ctx context.Context, supervisorID string) error {
	return s.nodes.RemoveChild(ctx, inventoriesDir, supervisorID)
}
