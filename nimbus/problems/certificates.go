// SPDX-License-Identifier: Apache-2.0

// This file reports the certificates that expire soon.

package problems

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// maxOtherHosts limits the hosts that the problem names besides the first.
const maxOtherHosts = 5

// Expiry is a certificate on a machine that expires soon, or has expired.
type Expiry struct {
	monitor.Expiry
	Host string
}

// certificates raises one problem for all machines, because their certificates are usually issued and renewed together.
func (l check) certificates() {
	if len(l.Expiries) == 0 {
		return
	}
	first := slices.MinFunc(l.Expiries, func(a, b Expiry) int {
		return cmp.Or(cmp.Compare(a.Ends, b.Ends), cmp.Compare(a.Host, b.Host), cmp.Compare(a.File, b.File))
	})
	ends := time.UnixMilli(first.Ends)
	p := monitor.Problem{
		Kind: monitor.ProblemCertificateExpiring, Severity: monitor.Warning, Host: first.Host,
		What: "a certificate on " + first.Host + " expires soon",
		Why:  fmt.Sprintf("the certificate of %s in %s is valid until %s", first.Subject, first.File, ends.UTC().Format("2006-01-02 15:04 UTC")),
		Advice: "renew it and replace the file; for a cluster of gust secure, run gust secure renew and install the result; " +
			"gust doctor lists the certificates of a machine",
	}
	if !l.Now.Before(ends) {
		p.Severity = monitor.Critical
		p.What = "a certificate on " + first.Host + " has expired"
	}
	if others := otherHosts(l.Expiries, first.Host); len(others) > 0 {
		p.Why += "; certificates on " + count(len(others), "other machine") + " follow, among them " + strings.Join(others[:min(len(others), maxOtherHosts)], ", ")
	}
	l.add(nil, p)
}

func otherHosts(all []Expiry, except string) (hosts []string) {
	for _, e := range all {
		if e.Host != except {
			hosts = append(hosts, e.Host)
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}
