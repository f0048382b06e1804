// SPDX-License-Identifier: Apache-2.0

package archtest

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// TestPublicPackagesSayWhoTheyAreFor expects the root's doc.go to list each package that can be imported, unless its own doc warns users off.
func TestPublicPackagesSayWhoTheyAreFor(t *testing.T) {
	t.Parallel()
	private := regexp.MustCompile(`(^|/)(internal|examples|testdata)(/|$)`)
	docs := map[string]string{}
	for _, s := range sources(t) {
		if path.Base(s.path) == "doc.go" && s.file.Name.Name != "main" && !private.MatchString(s.pkg()) {
			docs[s.pkg()] = s.file.Doc.Text()
		}
	}
	root := docs["."]
	delete(docs, ".")
	for pkg, doc := range docs {
		listed := strings.Contains(root, "- "+pkg+" ")
		warns := strings.Contains(doc, "is not meant to be imported")
		if listed == warns {
			t.Errorf("package %s must either be listed in the root's doc.go, or say that it is not meant to be imported", pkg)
		}
	}
	for _, entry := range regexp.MustCompile(`(?m)^ +- (\S+) `).FindAllStringSubmatch(root, -1) {
		if _, exists := docs[entry[1]]; !exists {
			t.Errorf("the root's doc.go lists %s, which is no public package", entry[1])
		}
	}
}
