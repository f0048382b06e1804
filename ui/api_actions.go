// SPDX-License-Identifier: Apache-2.0

// This file does things to a topology and its workers.

package ui

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/gust-stream/gust/thrift/storm"
)

const maxBodyBytes = 1 << 20

// nameOf finds the topology of the path. It also goes before the calls that have no exception for an unknown one.
func (s *Server) nameOf(ctx context.Context, r *http.Request) (string, error) {
	summary, err := s.nimbus().GetTopologySummary(ctx, r.PathValue("id"))
	return orEmpty(summary).Name, err
}

// operate does something that Nimbus wants a topology's name for.
func (s *Server) operate(ctx context.Context, r *http.Request, operation string, do func(ctx context.Context, name string) error) (any, error) {
	name, err := s.nameOf(ctx, r)
	if err == nil {
		err = do(ctx, name)
	}
	return object{"topologyOperation": operation, "topologyId": r.PathValue("id"), "status": "success"}, err
}

func (s *Server) activate(ctx context.Context, r *http.Request) (any, error) {
	return s.operate(ctx, r, "activate", s.nimbus().Activate)
}

func (s *Server) deactivate(ctx context.Context, r *http.Request) (any, error) {
	return s.operate(ctx, r, "deactivate", s.nimbus().Deactivate)
}

// whole reads a number; what names it in an error.
func whole(what, text string) (int32, error) {
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		return 0, refuse(http.StatusBadRequest, "%s must be a whole number, not %q", what, text)
	}
	return int32(n), nil
}

// readBody leaves value alone where there is no body.
func readBody(r *http.Request, value any) error {
	err := json.NewDecoder(http.MaxBytesReader(nil, r.Body, maxBodyBytes)).Decode(value)
	if err != nil && !errors.Is(err, io.EOF) {
		return refuse(http.StatusBadRequest, "read the request's JSON: %w", err)
	}
	return nil
}

func (s *Server) kill(ctx context.Context, r *http.Request) (any, error) {
	wait, err := whole("the wait time", r.PathValue("wait"))
	if err != nil {
		return nil, err
	}
	return s.operate(ctx, r, "kill", func(ctx context.Context, name string) error {
		return s.nimbus().KillTopologyWithOpts(ctx, name, &storm.KillOptions{WaitSecs: &wait})
	})
}

// count is a number that may come in quotes, as in the example of Storm's manual.
type count int32

func (c *count) UnmarshalJSON(text []byte) error {
	n, err := whole("a count", strings.Trim(string(text), `"`))
	*c = count(n)
	return err
}

func (s *Server) rebalance(ctx context.Context, r *http.Request) (any, error) {
	wait, err := whole("the wait time", r.PathValue("wait"))
	if err != nil {
		return nil, err
	}
	var body struct {
		Options struct {
			Workers   *count           `json:"numWorkers"`
			Executors map[string]count `json:"executors"`
		} `json:"rebalanceOptions"`
	}
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	options := &storm.RebalanceOptions{WaitSecs: &wait, NumWorkers: (*int32)(body.Options.Workers)}
	if len(body.Options.Executors) > 0 {
		options.NumExecutors = map[string]int32{}
	}
	for component, n := range body.Options.Executors {
		options.NumExecutors[component] = int32(n)
	}
	return s.operate(ctx, r, "rebalance", func(ctx context.Context, name string) error { return s.nimbus().Rebalance(ctx, name, options) })
}

// debug samples tuples of a component, or of all where the path has none.
func (s *Server) debug(ctx context.Context, r *http.Request) (any, error) {
	action := r.PathValue("action")
	percent, err := whole("the percentage", r.PathValue("percent"))
	if err != nil {
		return nil, err
	}
	return s.operate(ctx, r, "debug/"+action, func(ctx context.Context, name string) error {
		if action == "enable" {
			if err := s.checkDebug(ctx, r); err != nil {
				return err
			}
		}
		return s.nimbus().Debug(ctx, name, r.PathValue("component"), action == "enable", float64(percent))
	})
}

func (s *Server) logConfig(ctx context.Context, r *http.Request) (any, error) {
	if _, err := s.nameOf(ctx, r); err != nil {
		return nil, err
	}
	config, err := s.nimbus().GetLogConfig(ctx, r.PathValue("id"))
	levels := object{}
	for name, l := range orEmpty(config).NamedLoggerLevel {
		levels[name] = object{
			"target_level": l.TargetLogLevel, "reset_level": l.ResetLogLevel,
			"timeout": l.GetResetLogLevelTimeoutSecs(), "timeout_epoch": l.GetResetLogLevelTimeoutEpoch(),
		}
	}
	return object{"namedLoggerLevels": levels}, err
}

// setLogConfig changes all loggers of the request or none.
func (s *Server) setLogConfig(ctx context.Context, r *http.Request) (any, error) {
	var body struct {
		Loggers map[string]struct {
			Level   *string `json:"target_level"`
			Timeout *count  `json:"timeout"`
		} `json:"namedLoggerLevels"`
	}
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	if body.Loggers == nil {
		return nil, refuse(http.StatusBadRequest, `want a body such as {"namedLoggerLevels": {"ROOT": {"target_level": "DEBUG", "timeout": 30}}}`)
	}
	levels := []string{"ALL", "TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"}
	change := &storm.LogConfig{NamedLoggerLevel: map[string]*storm.LogLevel{}}
	for name, l := range body.Loggers {
		level := strings.ToUpper(strings.TrimSpace(*orEmpty(l.Level)))
		switch {
		case l.Level == nil:
			change.NamedLoggerLevel[name] = &storm.LogLevel{Action: storm.LogLevelAction_REMOVE}
		case l.Timeout == nil || !slices.Contains(levels, level):
			return nil, refuse(http.StatusBadRequest, "the logger %q needs a timeout in seconds (0 never expires) and a target_level of %v", name, levels)
		default:
			change.NamedLoggerLevel[name] = &storm.LogLevel{
				Action: storm.LogLevelAction_UPDATE, TargetLogLevel: &level, ResetLogLevelTimeoutSecs: (*int32)(l.Timeout),
			}
		}
	}
	if _, err := s.nameOf(ctx, r); err != nil {
		return nil, err
	}
	if err := s.nimbus().SetLogConfig(ctx, r.PathValue("id"), change); err != nil {
		return nil, err
	}
	return s.logConfig(ctx, r)
}

// askWorker leaves a request for the supervisor of the worker in the path. at is in milliseconds since 1970.
func (s *Server) askWorker(ctx context.Context, r *http.Request, action storm.ProfileAction, at int64) (*storm.NodeInfo, error) {
	host, text, _ := net.SplitHostPort(r.PathValue("worker")) // then there is no port
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil || host == "" || strings.ContainsFunc(host, func(r rune) bool { return r == '/' || !unicode.IsPrint(r) }) { // it becomes part of a znode's name
		return nil, refuse(http.StatusBadRequest, "a worker must be given as host:port, not %q", r.PathValue("worker"))
	}
	if _, err := s.nameOf(ctx, r); err != nil {
		return nil, err
	}
	worker := &storm.NodeInfo{Node: host, Port: []int64{int64(port)}}
	return worker, s.nimbus().SetWorkerProfiler(ctx, r.PathValue("id"), &storm.ProfileRequest{NodeInfo: worker, Action: action, TimeStamp: &at})
}

func (s *Server) profile(action storm.ProfileAction) answer {
	return func(ctx context.Context, r *http.Request) (any, error) {
		at := time.Now().UnixMilli()
		if action == storm.ProfileAction_JPROFILE_STOP {
			at = 0
		}
		_, err := s.askWorker(ctx, r, action, at)
		return object{"status": "ok", "id": r.PathValue("worker")}, err
	}
}

// startProfile asks for a stop in the future: until then a supervisor keeps the profiler running.
func (s *Server) startProfile(ctx context.Context, r *http.Request) (any, error) {
	minutes, err := whole("the timeout in minutes", r.PathValue("minutes"))
	if err != nil {
		return nil, err
	}
	worker, err := s.askWorker(ctx, r, storm.ProfileAction_JPROFILE_STOP, time.Now().UnixMilli()+int64(minutes)*time.Minute.Milliseconds())
	if err != nil {
		return nil, err
	}
	return object{
		"status": "ok", "id": r.PathValue("worker"), "timeout": r.PathValue("minutes"),
		"dumplink": s.cfg.logviewer.dumps(worker.Node, worker.Port[0], r.PathValue("id")),
	}, nil
}
