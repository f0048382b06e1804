// SPDX-License-Identifier: Apache-2.0

// The decoder of supervisors' heartbeats, of which a large cluster sends thousands a second. It knows only the layout that Storm and gust
// write. Any other input goes to the generated code, which also reports errors.

package failure

import (
	"bytes"
	"encoding/binary"

	"github.com/gust-stream/gust/thrift/storm"
)

// These are the headers of fields in Thrift's binary protocol: a type and an id, and for a list the type of its elements.
const (
	structField1 = "\x0c\x00\x01"
	stringField1 = "\x0b\x00\x01"
	listField2   = "\x0f\x00\x02\x0c"
	i32Field1    = "\x08\x00\x01"
	i32Field2    = "\x08\x00\x02"
	i32Field3    = "\x08\x00\x03"
	i64Field3    = "\x0a\x00\x03"
	endOfStruct  = "\x00"
)

// maxLength is the length of the longest list or string that is decoded here. It bounds the memory that a pooled decoder keeps to about 1 MiB.
const maxLength = 256

// EncodedHeartbeat is like SupervisorHeartbeat, for the encoded arguments of that call. If it returns false, it has recorded nothing.
func (fd *Detector) EncodedHeartbeat(args []byte) bool {
	d, reused := fd.decoders.Get().(*beatDecoder)
	if !reused {
		d = new(beatDecoder)
	}
	defer fd.decoders.Put(d)
	ok := d.decode(args)
	if ok {
		fd.SupervisorHeartbeat(&d.result)
	}
	return ok
}

// beatDecoder reuses the memory of its result, except for the strings.
type beatDecoder struct {
	result storm.SupervisorWorkerHeartbeats
	rest   []byte
	failed bool
}

func (d *beatDecoder) decode(args []byte) bool {
	d.rest, d.failed = args, false
	d.expect(structField1)
	d.result.SupervisorID = d.text()
	d.result.WorkerHeartbeats = decodeList(d, d.result.WorkerHeartbeats, d.worker)
	d.expect(endOfStruct + endOfStruct)
	d.rest = nil
	return !d.failed
}

func (d *beatDecoder) worker(hb *storm.SupervisorWorkerHeartbeat) {
	hb.StormID = d.text()
	hb.Executors = decodeList(d, hb.Executors, d.executor)
	// Storm 2 writes the time with 32 bits, Storm 3 with 64, and gust both ways.
	narrow := d.accept(i32Field3)
	if narrow {
		hb.TimeSecs = d.i32()
	}
	if d.accept(i64Field3) {
		d.i32()
		hb.TimeSecs = d.i32()
	} else if !narrow {
		d.failed = true
	}
	d.expect(endOfStruct)
}

func (d *beatDecoder) executor(e *storm.ExecutorInfo) {
	d.expect(i32Field1)
	e.TaskStart = d.i32()
	d.expect(i32Field2)
	e.TaskEnd = d.i32()
	d.expect(endOfStruct)
}

// decodeList reads field 2, a list of structs, into the elements of an earlier list.
func decodeList[T any](d *beatDecoder, list []*T, element func(*T)) []*T {
	d.expect(listField2)
	length := d.length()
	list = list[:cap(list)]
	for i := range length {
		if i == len(list) {
			list = append(list, nil)
		}
		if list[i] == nil {
			list[i] = new(T)
		}
		if element(list[i]); d.failed {
			return nil
		}
	}
	return list[:length]
}

// text reads field 1, a string.
func (d *beatDecoder) text() string {
	d.expect(stringField1)
	length := d.length()
	text := string(d.rest[:length])
	d.rest = d.rest[length:]
	return text
}

// length reads a length, which is never more than the bytes that remain.
func (d *beatDecoder) length() int {
	length := int(d.i32())
	if d.failed = d.failed || length < 0 || length > min(len(d.rest), maxLength); d.failed {
		return 0
	}
	return length
}

func (d *beatDecoder) i32() int32 {
	if len(d.rest) < 4 {
		d.failed = true
		return 0
	}
	value := binary.BigEndian.Uint32(d.rest)
	d.rest = d.rest[4:]
	return int32(value)
}

func (d *beatDecoder) accept(header string) (found bool) {
	d.rest, found = bytes.CutPrefix(d.rest, []byte(header))
	return found
}

func (d *beatDecoder) expect(header string) {
	if !d.accept(header) {
		d.failed = true
	}
}
