// SPDX-License-Identifier: Apache-2.0

// Command caller is compiled against the source of release 0.1.0, and plays that release's end of one of gust's own calls.
//
// "caller serve" prints its address and answers until its input ends. "caller ADDRESS REQUEST" makes the call and prints the outcome.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/thrift/jsoncall"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func main() {
	ctx := context.Background()
	method := jsoncall.Method[string, string]{Name: "gustMove1", MaxRequest: 4 << 10}
	if os.Args[1] != "serve" {
		client, err := rpc.Dial(ctx, os.Args[1], rpc.ClientConfig{})
		if err != nil {
			panic(err)
		}
		for _, request := range os.Args[2:] {
			answer, err := method.Ask(ctx, storm.NewNimbusClient(client), request)
			fmt.Printf("%q %v\n", answer, err)
		}
		return
	}
	processor := storm.NewNimbusProcessor(nil)
	method.Serve(processor, func(_ context.Context, request string) (string, error) {
		switch request {
		case "missing":
			return "", &storm.NotAliveException{Msg: "words is not alive"}
		case "plain":
			return "", errors.New("no free slot")
		}
		return "moved " + request, nil
	})
	server := rpc.New(rpc.Config{Addr: "127.0.0.1:0"}, processor, zap.NewNop())
	addr, err := server.Listen()
	if err != nil {
		panic(err)
	}
	fmt.Println(addr)
	go func() { _ = server.Run(ctx) }()
	_, _ = io.Copy(io.Discard, os.Stdin)
}
