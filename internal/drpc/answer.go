// SPDX-License-Identifier: Apache-2.0

// This file defines the ways in which a request can end.

package drpc

import (
	"fmt"
	"net/http"

	"github.com/gust-stream/gust/thrift/storm"
)

// Outcome says how a request ended. Its values are labels of a metric.
type Outcome string

// The outcomes.
const (
	Succeeded Outcome = "succeeded"
	Failed    Outcome = "failed"    // the topology failed it
	TimedOut  Outcome = "timed_out" // also after the loss of its worker
	Refused   Outcome = "refused"   // it exceeded a limit, or the server is stopping
	Abandoned Outcome = "abandoned" // its caller disconnected
)

// answer is what a caller gets: a result, or a fault with its HTTP status.
type answer struct {
	outcome Outcome
	result  string
	fault   *storm.DRPCExecutionException
	status  int
	// charged is what the answer has taken from broker.results. The caller gives it back when it has sent the answer.
	charged int64
}

// failure has the HTTP status that Storm gives to the exception's type.
func failure(outcome Outcome, fault *storm.DRPCExecutionException) answer {
	a := answer{outcome: outcome, fault: fault, status: http.StatusInternalServerError}
	if fault.Type == nil {
		return a
	}
	switch *fault.Type {
	case storm.DRPCExceptionType_FAILED_REQUEST:
		a.status = http.StatusBadRequest
	case storm.DRPCExceptionType_SERVER_SHUTDOWN:
		a.status = http.StatusServiceUnavailable
	case storm.DRPCExceptionType_SERVER_TIMEOUT:
		a.status = http.StatusGatewayTimeout
	default:
	}
	return a
}

func exception(kind storm.DRPCExceptionType, message string) *storm.DRPCExecutionException {
	return &storm.DRPCExecutionException{Msg: message, Type: &kind}
}

// The messages of requestFailed, timedOut and shuttingDown are Storm's.
func requestFailed() answer {
	return failure(Failed, exception(storm.DRPCExceptionType_FAILED_REQUEST, "Request failed"))
}

func timedOut() answer {
	return failure(TimedOut, exception(storm.DRPCExceptionType_SERVER_TIMEOUT, "Timed Out"))
}

func shuttingDown() answer {
	return failure(Refused, exception(storm.DRPCExceptionType_SERVER_SHUTDOWN, "Server Shutting Down"))
}

func workerLost() answer {
	return failure(TimedOut, exception(storm.DRPCExceptionType_SERVER_TIMEOUT, "Timed Out: the worker that fetched the request has disconnected"))
}

func abandoned() answer {
	return failure(Abandoned, exception(storm.DRPCExceptionType_INTERNAL_ERROR, "the caller has closed its side of the connection"))
}

// refusal is for a request beyond a limit. Storm has no exception type for that, and its clients know no others.
func refusal(status int, format string, args ...any) answer {
	return answer{outcome: Refused, status: status, fault: exception(storm.DRPCExceptionType_INTERNAL_ERROR, fmt.Sprintf(format, args...))}
}

// overloaded is the refusal of a request that may succeed later.
func overloaded(format string, args ...any) answer {
	return refusal(http.StatusServiceUnavailable, format, args...)
}
