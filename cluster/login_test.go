// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"bytes"
	"io"
	"testing"

	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/zookeeper/jute"
)

// FuzzLogin gives a client any bytes as the server's answers. A server that does not know the password never completes the login.
func FuzzLogin(f *testing.F) {
	answer := func(xid int32, token []byte) []byte {
		return jute.AppendBuffer(nil, jute.AppendBuffer(jute.AppendReply(nil, xid, 0, jute.OK), token))
	}
	challenge := answer(1, []byte(`realm="zk-sasl-md5",nonce="abc",charset=utf-8,algorithm=md5-sess`))
	f.Add(append(challenge, answer(2, []byte("rspauth=00"))...))
	f.Add(append(answer(1, nil), answer(jute.XidAuth, nil)...))
	f.Add([]byte{0x7f, 0xff, 0xff, 0xff})
	f.Add(challenge[:len(challenge)/2])
	f.Fuzz(func(t *testing.T, answers []byte) {
		l := login{sasl: sasl.DigestClient(digestService, digestHost, "storm", "sesame", ""), scheme: digestScheme, auth: []byte("a:b")}
		conn := struct {
			io.Reader
			io.Writer
		}{bytes.NewReader(answers), io.Discard}
		if l.run(conn) == nil {
			t.Error("the login has succeeded")
		}
	})
}
