// SPDX-License-Identifier: Apache-2.0

// This file has the routes search and deepSearch.

package logviewer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"go.uber.org/zap"
)

// maxMatches bounds those of one file or port in one answer; nextByteOffset leads on. maxOfAll bounds a search of all ports.
const (
	fewMatches = 100
	maxMatches = 1000
	maxOfAll   = 10_000
)

// found is what a search of one file gives. The keys here and below are Storm's.
type found struct {
	IsDaemon     string  `json:"isDaemon"`
	SearchString string  `json:"searchString"`
	Start        int64   `json:"startByteOffset"`
	Next         int64   `json:"nextByteOffset,omitempty"`
	Matches      []match `json:"matches"`
	FileName     string  `json:"fileName,omitempty"`
	Port         string  `json:"port,omitempty"`
}

type match struct {
	Offset int64  `json:"byteOffset"`
	Before string `json:"beforeString"`
	Match  string `json:"matchString"`
	After  string `json:"afterString"`
	URL    string `json:"logviewerURL"`
}

// searched is what a search of one port's logs gives.
type searched struct {
	FileOffset   int64   `json:"fileOffset"`
	SearchString string  `json:"searchString"`
	Matches      []found `json:"matches"`
}

// wanted is what is looked for, how often, and from where on.
type wanted struct {
	text        string
	most, start int64
}

func wantedOf(query url.Values, most int64) (w wanted, err error) {
	w.text = query.Get("search-string")
	if w.most, err = number(query, "num-matches", most); err != nil {
		return w, err
	}
	if w.start, err = number(query, "start-byte-offset", 0); err != nil {
		return w, err
	}
	switch {
	case w.text == "" || len(w.text) > maxNeedle:
		err = stormFails("search-string has to have between 1 and %d bytes", maxNeedle)
	case w.most < 1 || w.start < 0:
		err = stormFails("num-matches must be positive, and start-byte-offset must not be negative")
	}
	w.most = min(w.most, maxMatches)
	return w, err
}

// fewAtOnce has a search for many matches wait for a turn, which it keeps until its answer is read.
func (s *Server) fewAtOnce(next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if most, _ := number(r.URL.Query(), "num-matches", 0); most > fewMatches { // next refuses what is no number
			if s.many.take(r.Context()) != nil {
				return
			}
			defer s.many.give()
		}
		next.ServeHTTP(w, r)
	}
}

func (s *Server) searchFile(ctx context.Context, f *logFile, w wanted) (found, error) {
	out := found{IsDaemon: yesNo(f.daemon), SearchString: w.text, Start: w.start, Matches: []match{}}
	if w.start > f.size {
		return out, stormFails("Cannot search past the end of the file")
	}
	r, err := f.from(ctx, w.start)
	if err != nil {
		return out, err
	}
	origin, length := s.origin(), int64(len(w.text))
	err = scan(r, []byte(w.text), make([]byte, chunk), func(h hit) bool {
		at := w.start + h.offset
		out.Matches = append(out.Matches, match{at, string(h.before), w.text, string(h.after), origin + f.around(at, length)})
		more := int64(len(out.Matches)) < w.most
		if !more && at+length != f.size {
			out.Next = at + length
		}
		return more
	})
	if err != nil {
		return out, fmt.Errorf("search %s: %w", f.file, err)
	}
	return out, nil
}

// around is the link to the page in whose middle a match lies.
func (p place) around(offset, length int64) string {
	return p.link("log", "start", strconv.FormatInt(max(0, offset+length/2-pageBytes/2), 10), "length", strconv.Itoa(pageBytes))
}

// origin is scheme, host and port of this server.
func (s *Server) origin() string {
	scheme, address, _ := strings.Cut(s.deps.Listeners.URL(), "://")
	_, port, _ := net.SplitHostPort(address) // a listener has one
	return scheme + "://" + net.JoinHostPort(s.cfg.host, port)
}

func (s *Server) search(r *http.Request) (any, error) {
	return s.searchBy(r.Context(), r.URL.Query())
}

func (s *Server) searchBy(ctx context.Context, query url.Values) (found, error) {
	f, err := s.open(ctx, placeOf(query, ofDaemon(query)))
	if err != nil {
		return found{}, err
	}
	defer f.close()
	w, err := wantedOf(query, 10)
	if err != nil {
		return found{}, err
	}
	return s.searchFile(ctx, f, w)
}

func (s *Server) deepSearch(r *http.Request) (any, error) {
	ctx, query, all := r.Context(), r.URL.Query(), []searched{}
	if query.Get("search-string") == "" {
		return all, nil
	}
	w, err := wantedOf(query, 1)
	first, bad := number(query, "start-file-offset", 0)
	port, worse := portOf(strings.TrimPrefix(query.Get("port"), "*"))
	if err := errors.Join(err, bad, worse); err != nil {
		return nil, stormFails("%v", err)
	}
	archived := slices.Contains([]string{"true", "on", "yes", "y", "t", "1"}, strings.ToLower(query.Get("search-archived")))
	if port == "" {
		w.start = 0
	}
	if port == "" || !archived {
		first = 0
	}
	left := int64(maxOfAll)
	err = s.eachAllowed(ctx, r.PathValue("id"), port, func(one slot) error {
		if err := s.reading.take(ctx); err != nil {
			return err
		}
		logs, err := one.logs(archived)
		s.reading.give()
		if err != nil || len(logs) == 0 {
			return err
		}
		result := s.searchLogs(ctx, one, logs, max(0, first), wanted{w.text, max(1, min(w.most, left)), w.start})
		for _, file := range result.Matches {
			left -= int64(len(file.Matches))
		}
		all = append(all, result)
		return ctx.Err()
	})
	if port != "" && len(all) == 1 {
		return all[0], err
	}
	return all, err
}

// logs are the names of a slot's worker.log*, the newest first; or only that of its current log.
func (f directory) logs(archived bool) (names []string, err error) {
	const current = "worker.log"
	files, err := f.list(0)
	slices.SortFunc(files, newestFirst)
	for _, info := range files {
		if strings.HasPrefix(info.Name(), current) {
			names = append(names, info.Name())
		}
	}
	switch {
	case archived:
		return names[:min(len(names), maxFiles)], err
	case slices.Contains(names, current): // Storm takes the newest, which is often worker.log.metrics
		return []string{current}, err
	}
	return names[:min(len(names), 1)], err
}

// searchLogs goes through logs from the first on, until it has enough. A file that is damaged or was rolled away spoils nothing else.
func (s *Server) searchLogs(ctx context.Context, one slot, logs []string, first int64, w wanted) searched {
	out := searched{FileOffset: first, SearchString: w.text, Matches: []found{}}
	for ; out.FileOffset < int64(len(logs)) && ctx.Err() == nil; out.FileOffset++ {
		p := place{file: one.topology + "/" + one.port + "/" + logs[out.FileOffset]}
		var result found
		f, err := s.openIn(one.directory, p)
		if err == nil {
			result, err = s.searchFile(ctx, f, w)
			f.close()
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, fs.ErrNotExist) {
			s.deps.Log.Warn("search stopped before the end of the log", zap.String("file", p.file), zap.Error(err))
		}
		if len(result.Matches) > 0 {
			result.FileName, result.Port = p.file, one.port
			out.Matches = append(out.Matches, result)
		}
		if w.start, w.most = 0, w.most-int64(len(result.Matches)); w.most == 0 {
			break
		}
	}
	return out
}
