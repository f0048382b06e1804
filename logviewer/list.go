// SPDX-License-Identifier: Apache-2.0

// This file lists files and hands them out whole.

package logviewer

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/httpd"
)

// entry is a file in a list.
type entry struct {
	File     string `json:"file"`
	Size     int64  `json:"size"`     // bytes on the disk
	Modified int64  `json:"modified"` // milliseconds since 1970
	Text     bool   `json:"text"`
}

// entries are the newest files of a directory, by name.
func (f directory) entries(prefix string) ([]entry, error) {
	files, err := f.list(0)
	slices.SortFunc(files, newestFirst)
	list := []entry{}
	for _, info := range files[:min(len(files), maxFiles)] {
		list = append(list, entry{prefix + info.Name(), info.Size(), info.ModTime().UnixMilli(), isText(info.Name())})
	}
	slices.SortFunc(list, func(a, b entry) int { return strings.Compare(a.File, b.File) })
	return list, err
}

// workerFiles are those of a topology and a port, "" for all, that the caller may read.
func (s *Server) workerFiles(ctx context.Context, topology, port string) ([]entry, error) {
	list := []entry{}
	port, err := portOf(port)
	if err != nil {
		return nil, err
	}
	err = s.eachAllowed(ctx, topology, port, func(one slot) error {
		if err := s.reading.take(ctx); err != nil { // a directory may have very many
			return err
		}
		defer s.reading.give()
		more, err := one.entries(one.topology + "/" + one.port + "/")
		list = append(list, more...)
		return err
	})
	return list, err
}

func (s *Server) daemonFiles(ctx context.Context) ([]entry, error) {
	if !s.isAdmin(ctx) {
		return nil, forbidden(ctx)
	}
	dir, err := openDirectory(s.cfg.daemons)
	if errors.Is(err, fs.ErrNotExist) {
		return []entry{}, nil
	}
	if err != nil {
		return nil, err
	}
	defer dir.close()
	return dir.entries("")
}

func (s *Server) listLogs(r *http.Request) (any, error) {
	list, err := s.workerFiles(r.Context(), r.URL.Query().Get("topoId"), r.URL.Query().Get("port"))
	names := []string{}
	for _, e := range list {
		names = append(names, e.File)
	}
	slices.Sort(names)
	return names, err
}

func (s *Server) files(r *http.Request) (_ any, err error) {
	var list []entry
	if query := r.URL.Query(); ofDaemon(query) {
		list, err = s.daemonFiles(r.Context())
	} else {
		list, err = s.workerFiles(r.Context(), query.Get("topoId"), query.Get("port"))
	}
	return map[string]any{"files": list}, err
}

func (s *Server) dumps(r *http.Request) (any, error) {
	list, err := s.workerFiles(r.Context(), r.URL.Query().Get("topoId"), r.URL.Query().Get("port"))
	return map[string]any{"files": onlyDumps(list)}, err
}

// onlyDumps keeps Storm's three kinds, and the profiles of Go workers.
func onlyDumps(list []entry) []entry {
	return slices.DeleteFunc(list, func(e entry) bool {
		return !slices.Contains([]string{".txt", ".jfr", ".bin", ".pprof"}, path.Ext(e.File))
	})
}

// workerOf reads the host:port of a dumps route.
func workerOf(r *http.Request) (host, port string, err error) {
	if host, port, err = net.SplitHostPort(r.PathValue("worker")); err != nil {
		return "", "", stormFails("a worker must be given as host:port, not %q", r.PathValue("worker"))
	}
	return host, port, nil
}

func (s *Server) downloadDump(w http.ResponseWriter, r *http.Request) error {
	host, port, err := workerOf(r)
	if err != nil {
		return err
	}
	return s.sendFile(w, r, host, place{file: r.PathValue("id") + "/" + port + "/" + r.PathValue("file")})
}

func (s *Server) download(daemon bool) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		query := r.URL.Query()
		return s.sendFile(w, r, s.cfg.host, placeOf(query, daemon || ofDaemon(query)))
	}
}

func (s *Server) sendFile(w http.ResponseWriter, r *http.Request, host string, p place) error {
	f, err := s.open(r.Context(), p)
	if err != nil {
		return err
	}
	defer f.close()
	name := strings.Map(func(c rune) rune {
		if c < ' ' || c > '~' || strings.ContainsRune(`"\/%`, c) {
			return '-'
		}
		return c
	}, host+"-"+p.file)
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
	if strings.Contains(r.Header.Get("Range"), ",") {
		r.Header.Del("Range") // several are sent by a goroutine that nobody waits for
	}
	http.ServeContent(flowing{w, s.flow(w)}, r, "", f.modified, f.disk)
	return nil
}

// flowing is a ResponseWriter whose every write has its own time.
type flowing struct {
	http.ResponseWriter
	body io.Writer
}

func (f flowing) Write(p []byte) (int, error) { return f.body.Write(p) }

func (s *Server) flow(w http.ResponseWriter) io.Writer { return httpd.Flowing(w, 2*s.cfg.HTTP.Timeout) }
