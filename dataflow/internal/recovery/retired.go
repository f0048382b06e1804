// SPDX-License-Identifier: Apache-2.0

package recovery

// This file remembers the stages whose state outlives their removal, so that a later build can continue them.
//
// The state of such a stage does not say at which checkpoint the job went on without it, because it may have a prepared batch that the
// other tasks have since committed or dropped. The remaining tasks therefore store that checkpoint.

import (
	"encoding/binary"
	"slices"
)

// maxRetired limits the stages that are remembered. The oldest are forgotten, and start empty if they return.
const maxRetired = 256

// RetiredStage is a stage that a build has removed, with the last checkpoint of which it was a part.
type RetiredStage struct {
	Stage
	At TxID
}

// Retired lists such stages from the oldest removal to the newest.
type Retired []RetiredStage

// retire returns the list that the running build stores. last is the checkpoint with which in.Previous is stored.
func retire(in Input, last TxID) Retired {
	all := slices.Clone(in.Retired)
	for _, old := range in.Previous {
		all = slices.DeleteFunc(all, func(r RetiredStage) bool { return r.Name == old.Name })
		if in.Outlives != nil && in.Outlives(old) {
			all = append(all, RetiredStage{old, last})
		}
	}
	all = slices.DeleteFunc(all, func(r RetiredStage) bool {
		return slices.ContainsFunc(in.Build, func(s Stage) bool { return s.Name == r.Name })
	})
	return all[max(0, len(all)-maxRetired):]
}

// returning returns, for each fresh stage that was retired with the same type and tasks, its last checkpoint.
func returning(in Input, fresh []bool) []TxID {
	at := make([]TxID, len(in.Build))
	for _, r := range in.Retired {
		if i := slices.Index(in.Build, r.Stage); i >= 0 && fresh[i] {
			at[i] = r.At
		}
	}
	return at
}

// Append encodes the list as a record, which has the number of stages, their checkpoints, and then the stages as a Build.
func (r Retired) Append(dst []byte) []byte {
	dst = binary.LittleEndian.AppendUint16(append(dst, version), uint16(len(r)))
	var stages Build
	for _, s := range r {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(s.At))
		stages = append(stages, s.Stage)
	}
	return stages.Append(dst)
}

// DecodeRetired reads what Retired.Append wrote.
func DecodeRetired(src []byte) (Retired, error) {
	src, err := checkVersion(src)
	if err != nil {
		return nil, err
	}
	if len(src) < 2 {
		return nil, ErrMalformed
	}
	count := int(binary.LittleEndian.Uint16(src))
	src = src[2:]
	if len(src) < 8*count {
		return nil, ErrMalformed
	}
	stages, err := DecodeBuild(src[8*count:])
	if err != nil {
		return nil, err
	}
	if len(stages) != count {
		return nil, ErrMalformed
	}
	var r Retired
	for i, s := range stages {
		r = append(r, RetiredStage{s, TxID(binary.LittleEndian.Uint64(src[8*i:]))})
	}
	return r, nil
}
