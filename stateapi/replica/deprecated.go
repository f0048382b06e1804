// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package replica

// CheckCopies is a former name.
//
// Deprecated: Use [SetRecord.CheckSafety].
func (w Word) CheckCopies(next Word, v View, reports []Report) error {
	return w.CheckSafety(next, v, reports)
}

// Copy is a former name.
//
// Deprecated: Use [Replica].
type Copy = Replica

// CopyGivenUp is a former name.
//
// Deprecated: Use [SafetyBreach].
const CopyGivenUp = SafetyBreach

// FewestCopies is a former name.
//
// Deprecated: Use [SetRecord.FewestReplicas].
func (w Word) FewestCopies(live []Candidate) int {
	return w.FewestReplicas(live)
}

// Heir is a former name.
//
// Deprecated: Use [MigrationTarget].
type Heir = MigrationTarget

// Judge is a former name.
//
// Deprecated: Use [SetRecord.Classify].
func (w Word) Judge(s Stamp) Standing {
	return w.Classify(s)
}

// NewOwner is a former name.
//
// Deprecated: Use [NewPrimary].
func NewOwner(at []Position, number uint64, current Record) *Owner {
	return NewPrimary(at, number, current)
}

// Owner is a former name.
//
// Deprecated: Use [Primary].
type Owner = Primary

// Record is a former name.
//
// Deprecated: Use [Change].
type Record = Change

// Way is a former name.
//
// Deprecated: Use [RecoveryPath].
type Way = RecoveryPath

// Ways is a former name.
//
// Deprecated: Use [RecoveryPaths].
func Ways(offers []Offer) []Way {
	return RecoveryPaths(offers)
}

// Word is a former name.
//
// Deprecated: Use [SetRecord].
type Word = SetRecord
