// SPDX-License-Identifier: Apache-2.0

// This file has JSONP, which Storm's routes speak where ui.enable.jsonp or gust.ui.jsonp is set.

package httpd

import (
	"fmt"
	"net/http"
	"regexp"
	"sync"

	"github.com/gust-stream/gust/config"
)

// callbackName is compiled on first use, because the counted repetition takes over 100 KB.
//
//nolint:gochecknoglobals // it is a constant that is computed late
var callbackName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z_$][\w$.]{0,127}$`) })

// Callback is the name of a function that an answer calls; "" is plain JSON.
type Callback string

// CallbackOf gives the one that a request asks for, if the conf allows that and it is nothing but a name.
func CallbackOf(r *http.Request, conf config.Conf) Callback {
	if !conf.Bool(config.UiEnableJsonp, false) && !conf.Bool(config.GustUiJsonp, false) {
		return ""
	}
	return Callback(callbackName().FindString(r.URL.Query().Get("callback")))
}

// Pad gives the Content-Type and the body of an answer for a text of JSON.
func (c Callback) Pad(text []byte) (kind string, body []byte) {
	if c == "" {
		return "application/json;charset=utf-8", text
	}
	return "application/javascript;charset=utf-8", fmt.Appendf(nil, "%s(%s);", c, text)
}
