// SPDX-License-Identifier: Apache-2.0

// This file has the pages for people. They have no script, and the ids and classes by which others' scripts find their way in Storm's.

package logviewer

import (
	"bufio"
	"bytes"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/internal/httpd"
)

const searchPath = "/logviewer_search.html"

// document is a page that is being sent. html/template would hold a log in memory several times over, and makes the binary larger.
type document struct{ out *bufio.Writer }

// add writes markup, which has to be a constant, with every value escaped.
func (d document) add(markup string, values ...string) {
	escaped := make([]any, len(values))
	for i, value := range values {
		escaped[i] = html.EscapeString(value)
	}
	_, _ = fmt.Fprintf(d.out, markup, escaped...)
}

func (d document) text(text []byte) {
	for part := range slices.Chunk(text, chunk) {
		d.add("%s", string(part))
	}
}

// sendHTML sends a page whose body write makes.
func (s *Server) sendHTML(w http.ResponseWriter, r *http.Request, status int, title string, write func(document)) {
	w.Header().Set("Content-Type", "text/html;charset=utf-8")
	w.WriteHeader(status)
	d := document{bufio.NewWriter(s.flow(w))}
	d.add(`<!DOCTYPE html><html lang="en"><head><meta name="viewport" content="width=device-width"><title>%s - Storm Log Viewer</title><style>`+
		`:root{color-scheme:light dark;font-family:sans-serif}pre{white-space:pre-wrap;overflow-wrap:anywhere}form{margin:.5em 0}`+
		`.btn{margin-right:1em}.disabled{opacity:.5}</style></head><body>`, title)
	if user := httpd.CallerOf(r.Context()).Name; user != "" {
		d.add(`<p class="ui-user">User: %s</p>`, user)
	}
	d.add("<h3>%s</h3>\n", title)
	write(d)
	d.add("</body></html>\n")
	_ = d.out.Flush() // a peer that is gone needs no answer
}

func (s *Server) inHTML(h handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := h(w, r); err != nil {
			status, message := statusOf(w, err, true)
			switch status {
			case http.StatusBadRequest:
				http.Error(w, message, status) // as Storm, for scripts
			case http.StatusNotFound:
				s.sendHTML(w, r, status, "Page not found", func(document) {})
			default:
				s.sendHTML(w, r, status, message, func(document) {})
			}
		}
	}
}

func (s *Server) logPage(daemon bool) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		ctx, query := r.Context(), r.URL.Query()
		f, err := s.open(ctx, placeOf(query, daemon))
		if err != nil {
			return err
		}
		defer f.close()
		p, err := f.spanOf(query, maxPage)
		if err != nil {
			return err
		}
		var others []entry // a list that fails is no reason to keep the log back
		if topology, _, _ := strings.Cut(f.file, "/"); daemon {
			others, _ = s.daemonFiles(ctx)
		} else {
			others, _ = s.workerFiles(ctx, topology, "")
		}
		send := func(text []byte) error {
			s.sendHTML(w, r, http.StatusOK, f.file, func(d document) { d.log(f, p, others, text, query.Get("grep")) })
			return nil
		}
		switch {
		case !isText(f.file):
			return send([]byte("This is not a text file. Download it to see its contents."))
		case p.start >= f.size:
			return refuse(http.StatusBadRequest, "Cannot start past the end of the file")
		}
		return s.withPage(ctx, f, p, send)
	}
}

func (d document) log(f *logFile, p span, others []entry, text []byte, word string) {
	if word != "" {
		d.add(`<pre id="logContent">`)
		d.text(bytes.TrimSuffix(grep(text, word), []byte("\n")))
		d.add("</pre>")
		return
	}
	d.searchBox(f.place, "")
	route, _, _ := strings.Cut(f.link("log"), "?")
	d.add(`<form id="list-of-files" action="%s"><select name="file" id="file" aria-label="file"><option value="%s" selected>%s</option>`, route, f.file, f.file)
	for _, other := range others {
		if other.File != f.file {
			d.add(`<option value="%s">%s</option>`, other.File, other.File)
		}
	}
	d.add(`</select> <input type="submit" value="Switch file"></form>`)
	d.pager(f, p)
	d.add(`<p><a href="%s">Download Full File</a></p><pre class="logContent">`, f.link("download"))
	d.text(text)
	d.add("</pre>")
	d.pager(f, p)
}

func (d document) searchBox(p place, text string) {
	d.add(`<form id="search-box" action="%s"><label>search this file: <input type="text" name="search" value="%s"></label>`+
		`<input type="hidden" name="is-daemon" value="%s"><input type="hidden" name="file" value="%s"> <input type="submit" value="Search"></form>`,
		searchPath, text, yesNo(p.daemon), p.file)
}

func (d document) pager(f *logFile, p span) {
	if !isText(f.file) {
		return
	}
	start, length := max(0, p.start), strconv.FormatInt(p.length, 10)
	button := func(label string, enabled bool, pairs ...string) {
		class := "disabled"
		if enabled {
			class = "enabled"
		}
		d.add(`<a href="%s" class="btn btn-default %s">%s</a>`, f.link("log", append(pairs, "length", length)...), class, label)
	}
	next := min(max(0, f.size-p.length), start+p.length)
	d.add("<div>")
	button("Prev", start > 0, "start", strconv.FormatInt(max(0, start-p.length), 10))
	button("First", true, "start", "0")
	button("Last", true)
	button("Next", next > start, "start", strconv.FormatInt(next, 10))
	d.add("</div>\n")
}

// searchPage takes the parameters of Storm's page of that name.
func (s *Server) searchPage(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	p, text := placeOf(query, ofDaemon(query)), query.Get("search")
	query.Set("search-string", text)
	if query.Has("offset") {
		query.Set("start-byte-offset", query.Get("offset"))
	}
	result, err := s.searchBy(r.Context(), query)
	if err != nil {
		return err
	}
	s.sendHTML(w, r, http.StatusOK, p.file, func(d document) {
		d.searchBox(p, text)
		for _, m := range result.Matches {
			d.add(`<p><a href="%s">byte %s</a></p><pre>%s<mark>%s</mark>%s</pre>`,
				p.around(m.Offset, int64(len(text))), strconv.FormatInt(m.Offset, 10), m.Before, m.Match, m.After)
		}
		if result.Next == 0 {
			d.add("<p>No more matches.</p>")
			return
		}
		more := url.Values{"file": {p.file}, "is-daemon": {yesNo(p.daemon)}, "search": {text}, "offset": {strconv.FormatInt(result.Next, 10)}}
		d.add(`<p><a href="%s?%s">Next</a></p>`, searchPath, more.Encode())
	})
	return nil
}

func (s *Server) dumpsPage(w http.ResponseWriter, r *http.Request) error {
	_, port, err := workerOf(r)
	if err != nil {
		return err
	}
	dir, err := s.openSlot(r.Context(), r.PathValue("id"), port)
	if err != nil {
		return err
	}
	defer dir.close()
	list, err := dir.entries("")
	if err != nil {
		return err
	}
	base := path.Join("/api/v1/dumps", url.PathEscape(r.PathValue("id")), url.PathEscape(r.PathValue("worker")))
	s.sendHTML(w, r, http.StatusOK, "File Dumps", func(d document) {
		d.add("<ul>")
		for _, e := range onlyDumps(list) {
			d.add(`<li><a href="%s/%s">%s</a></li>`, base, url.PathEscape(e.File), e.File)
		}
		d.add("</ul>")
	})
	return nil
}

// frontPage lists all that the caller may read.
func (s *Server) frontPage(w http.ResponseWriter, r *http.Request) error {
	workers, err := s.workerFiles(r.Context(), "", "")
	if err != nil {
		return err
	}
	daemons, _ := s.daemonFiles(r.Context()) // they are not for everybody
	s.sendHTML(w, r, http.StatusOK, s.cfg.host, func(d document) {
		d.add("<ul>")
		for i, e := range slices.Concat(daemons, workers) {
			d.add(`<li><a href="%s">%s</a></li>`, place{e.File, i < len(daemons)}.link("log"), e.File)
		}
		d.add("</ul>")
	})
	return nil
}
