// SPDX-License-Identifier: Apache-2.0

// This file describes the changes of a roster, and the refused ones, for the site's events and its audit log.

package roster

import (
	"fmt"
	"strings"
)

// Change is the kind of a Notice.
type Change int

// The changes.
const (
	Introduced Change = iota
	Accepted
	CertificateChanged
	TakenOut
	Refused
)

// Notice reports one change, which may concern several sites.
type Notice struct {
	Kind  Change
	Sites []string
	Why   string
}

// noticeList collects notices, and merges those that differ only in their sites.
type noticeList []Notice

// add records a change of one site. format has one %s, for the names of the sites.
func (list *noticeList) add(kind Change, site, format string) {
	for i := range *list {
		if n := &(*list)[i]; n.Kind == kind && n.Why == format {
			n.Sites = append(n.Sites, site)
			return
		}
	}
	*list = append(*list, Notice{Kind: kind, Sites: []string{site}, Why: format})
}

// done fills the names in.
func (list *noticeList) done() []Notice {
	for i := range *list {
		n := &(*list)[i]
		n.Why = fmt.Sprintf(n.Why, NameList(n.Sites))
	}
	return *list
}

// NameList joins the names of sites for a message, and counts those that would make it too long.
func NameList(names []string) string {
	const most = 16
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}
