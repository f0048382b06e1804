// SPDX-License-Identifier: Apache-2.0

package dataflow

// Tests of the records that can be decoded, but are probably misunderstood.

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"
	"unicode/utf8"
)

type doubtOrder struct {
	Shop  string
	Cents int64
}

func TestJSONDoubts(t *testing.T) {
	type embedding struct{ doubtOrder } // It cannot take the fast path.
	for text, want := range map[string]struct {
		value doubtOrder
		doubt error
	}{
		`{"shop":"B` + "\xe4" + `r"}`:                           {doubtOrder{Shop: "Bär"}, errNotUTF8},
		`{"shop":"Bär \ud83d\ude00 \\ud83d"}`:                   {doubtOrder{Shop: `Bär 😀 \ud83d`}, nil},
		`{"shop":"\ud83d"}`:                                     {doubtOrder{Shop: "\ufffd"}, errHalfCharacter},
		`{"schema":{"type":"struct"},"payload":{"cents":1999}}`: {doubtOrder{Cents: 1999}, nil},
		`{"schema":null,"payload":{"after":{"cents":1}}}`:       {doubt: errNoMemberFits},
		`{"schema":null,"payload":{"shop":"a","cents":"AQ=="}}`: {doubt: errNoMemberFits},
		`{"schema":null,"payload":null}`:                        {doubt: errNoMemberFits},
		`{"store":"north"}`:                                     {doubt: errNoMemberFits},
		`null`:                                                  {doubt: errNoMemberFits},
		`{"cents":0,"other":1}`:                                 {},
		`{}`:                                                    {},
	} {
		var fast doubtOrder
		var slow embedding
		fastFormat, _ := JSON[doubtOrder]().(*jsonFormat[doubtOrder])
		slowFormat, _ := JSON[embedding]().(*jsonFormat[embedding])
		if err := fastFormat.ForSplit().Decode([]byte(text), &fast); !errors.Is(err, want.doubt) || fast != want.value {
			t.Errorf("%s gives %+v and %v", text, fast, err)
		}
		if err := slowFormat.ForSplit().Decode([]byte(text), &slow); !errors.Is(err, want.doubt) || slow.doubtOrder != want.value {
			t.Errorf("%s gives %+v and %v on the slow path", text, slow, err)
		}
	}
	rigFails(t, JSON[doubtOrder]().Decode([]byte("{\"shop\":\"B\xe4r\"}"), new(doubtOrder)), "not in UTF-8")
	rigEqual(t, JSON[doubtOrder]().Decode([]byte(`{"store":"north"}`), new(doubtOrder)), nil)
}

func TestARecordWithAPayloadOfItsOwnLeavesTheEnvelope(t *testing.T) {
	type outbox struct {
		ID      int
		Payload any
	}
	for text, want := range map[string]string{
		`{"id":1,"payload":"a"}`:                              "{1 a}",
		`{"schema":{},"payload":{"id":1,"payload":"a"}}`:      "{1 a}",
		`{"schema":{},"payload":{"id":1}}`:                    "{0 map[id:1]}",
		`{"id":2,"schema":{},"payload":{"id":1,"payload":3}}`: "{2 map[id:1 payload:3]}",
	} {
		var got outbox
		if err := JSON[outbox]().Decode([]byte(text), &got); err != nil || fmt.Sprint(got) != want {
			t.Errorf("%s gives %v and %v", text, got, err)
		}
	}
}

func TestASourceWeighsDoubtfulRecords(t *testing.T) {
	for _, c := range []struct {
		option           Option
		passed, rejected int
	}{{Option{}, 1, 2}, {AcceptDoubtful(), 3, 0}, {RejectDoubtful(), 1, 2}} {
		df := New("job")
		source := newFakeSource("a")
		source.add("a", 0, 1768478400, 1768478400000)
		in := From(df, "in", source, EventTime(time.UnixMilli, 0), c.option)
		passed := rigCollect(in, "passed")
		rejected := rigCollect(Rejected(in), "rejected")
		r := newRig(t, df)
		r.step(nil)
		rigEqual(t, []int{len(*passed), len(*rejected)}, []int{c.passed, c.rejected})
		for _, bad := range *rejected {
			rigFails(t, errors.New(bad.Reason), "1970", "AcceptDoubtful")
		}
	}
}

// shopLengths is a user's format. It reads orders between semicolons, and adds up the characters of their shops.
type shopLengths struct {
	Format[int64]
	inner func() Format[doubtOrder]
}

func (f shopLengths) Decode(data []byte, sum *int64) error {
	for text := range bytes.SplitSeq(data, []byte(";")) {
		var order doubtOrder
		if err := f.inner().Decode(text, &order); err != nil {
			return fmt.Errorf("read an order: %w", err)
		}
		*sum += int64(utf8.RuneCountInString(order.Shop))
	}
	return nil
}

func TestASourceWeighsTheDoubtsWithinAnotherFormat(t *testing.T) {
	kept := JSON[doubtOrder]()
	own, _ := kept.(*jsonFormat[doubtOrder])
	split := own.ForSplit()
	for _, inner := range []func() Format[doubtOrder]{
		func() Format[doubtOrder] { return kept }, func() Format[doubtOrder] { return split }, func() Format[doubtOrder] { return JSON[doubtOrder]() },
	} {
		for _, c := range []struct {
			option   Option
			passed   []int64
			rejected int
		}{{Option{}, nil, 1}, {AcceptDoubtful(), []int64{8}, 0}, {RejectDoubtful(), nil, 1}} {
			df := New("job")
			source := newFakeSource("a")
			source.format = shopLengths{inner: inner}
			source.add("a", `{"shop":"a"};{"shop":"B`+"\xe4"+`r"};{"shop":"B`+"\xf6"+`rs"}`)
			in := From(df, "in", source, c.option)
			passed := rigCollect(in, "passed")
			rejected := rigCollect(Rejected(in), "rejected")
			r := newRig(t, df)
			r.step(nil)
			rigEqual(t, *passed, c.passed)
			rigEqual(t, len(*rejected), c.rejected)
		}
	}
}
