// SPDX-License-Identifier: Apache-2.0

package recovery

// This file defines transaction ids and the records that the engine stores in each task's state.

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"math"
)

// TxID names one try at a checkpoint. From the highest bits down, it has the checkpoint's number, a hash of the build that wrote it, and
// the low bits of the attempt's number. The zero value means none.
type TxID int64

const (
	attemptBits = 10
	buildBits   = 18
	// version begins each record.
	version = 1
)

// ErrMalformed reports a record that this package did not write.
var ErrMalformed = errors.New("malformed record")

// NewTxID returns the id of a checkpoint that a build takes in an attempt.
func NewTxID(checkpoint int64, build Build, attempt int64) TxID {
	return TxID(build.hash()<<attemptBits | attempt&(1<<attemptBits-1)).At(checkpoint)
}

// At returns the id of another checkpoint of the same attempt.
func (id TxID) At(checkpoint int64) TxID {
	return TxID(checkpoint<<(buildBits+attemptBits)) | id&(1<<(buildBits+attemptBits)-1)
}

// Checkpoint returns the checkpoint's number, which counts from 1.
func (id TxID) Checkpoint() int64 { return int64(id) >> (buildBits + attemptBits) }

func (id TxID) writtenBy(build Build) bool {
	return int64(id)>>attemptBits&(1<<buildBits-1) == build.hash()
}

// Append encodes the id as a record.
func (id TxID) Append(dst []byte) []byte {
	return binary.LittleEndian.AppendUint64(append(dst, version), uint64(id))
}

// DecodeTxID reads what TxID.Append wrote.
func DecodeTxID(src []byte) (TxID, error) {
	src, err := checkVersion(src)
	if err != nil {
		return 0, err
	}
	if len(src) != 8 || TxID(binary.LittleEndian.Uint64(src)).Checkpoint() < 1 {
		return 0, ErrMalformed
	}
	return TxID(binary.LittleEndian.Uint64(src)), nil
}

// Stage is what must stay the same for a stage to continue from its state.
type Stage struct {
	Name, StateType string
	Tasks           int
}

// Build lists the stages of one build of a job.
type Build []Stage

func (b Build) hash() int64 {
	h := fnv.New32a()
	_, _ = h.Write(b.Append(nil)) // A hash never fails.
	sum := h.Sum32()
	return int64(sum>>buildBits^sum) & (1<<buildBits - 1)
}

// Append encodes the build as a record.
func (b Build) Append(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, version), uint64(len(b)))
	for _, s := range b {
		dst = append(binary.AppendUvarint(dst, uint64(len(s.Name))), s.Name...)
		dst = append(binary.AppendUvarint(dst, uint64(len(s.StateType))), s.StateType...)
		dst = binary.AppendUvarint(dst, uint64(s.Tasks))
	}
	return dst
}

// DecodeBuild reads what Build.Append wrote.
func DecodeBuild(src []byte) (Build, error) {
	src, err := checkVersion(src)
	if err != nil {
		return nil, err
	}
	number := func() int {
		v, n := binary.Uvarint(src)
		if n <= 0 || v > math.MaxInt32 {
			err = ErrMalformed
			return 0
		}
		src = src[n:]
		return int(v)
	}
	text := func() (s string) {
		if n := number(); n > len(src) {
			err = ErrMalformed
		} else {
			s, src = string(src[:n]), src[n:]
		}
		return s
	}
	var b Build
	for count := number(); count > 0 && err == nil; count-- {
		b = append(b, Stage{Name: text(), StateType: text(), Tasks: number()})
	}
	if err != nil || len(src) > 0 {
		return nil, ErrMalformed
	}
	return b, nil
}

func checkVersion(src []byte) ([]byte, error) {
	switch {
	case len(src) == 0:
		return nil, ErrMalformed
	case src[0] != version:
		return nil, fmt.Errorf("the record has version %d, and this build reads only version %d: %w", src[0], version, ErrMalformed)
	}
	return src[1:], nil
}
