// SPDX-License-Identifier: Apache-2.0

package artifacts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestBadRequests(t *testing.T) {
	t.Parallel()
	for want, request := range map[string]Request{
		`not "g:a"`:        {Artifacts: "g:a:1,g:a"},
		`not "g::1"`:       {Artifacts: "g::1"},
		"entry 2":          {Repositories: "a^https://a.invalid,https://u:sesame@b.invalid"},
		"need --proxyUrl":  {ProxyPassword: "sesame"},
		"http://HOST:PORT": {ProxyURL: "proxy.invalid:3128"},
		"a login goes":     {ProxyURL: "http://u:sesame@proxy.invalid"},
	} {
		if _, err := request.parse(); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%+v gives %v; want %q", request, err, want)
		}
	}
}

func TestProjectKeepsTheUsersSettings(t *testing.T) {
	home, dir := t.TempDir(), t.TempDir()
	t.Setenv("HOME", home)
	if err := os.Mkdir(filepath.Join(home, ".m2"), 0o700); err != nil {
		t.Fatal(err)
	}
	own := `<?xml version="1.0" encoding="UTF-16"?><settings xmlns="x"><!-- <proxies> --><proxies/><mirrors><mirror>own</mirror></mirrors></settings>`
	if err := os.WriteFile(filepath.Join(home, ".m2", "settings.xml"), []byte(own), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := Request{
		Artifacts: "g:a:jar:tests:1^x,\n g:b:2", Repositories: "r^http://r.invalid/?a&b",
		ProxyURL: "http://p.invalid", ProxyUsername: "<u>", ProxyPassword: "sesame",
	}.parse()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.writeProject(dir); err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{
		"settings.xml": `<settings xmlns="x"><mirrors><mirror><id>r</id><mirrorOf>r</mirrorOf><url>http://r.invalid/?a&amp;b</url></mirror>` +
			`<mirror>own</mirror></mirrors><proxies><proxy><id>storm-jar</id><protocol>http</protocol><host>p.invalid</host><port>80</port>` +
			`<username>&lt;u&gt;</username><password>${env.GUST_PROXY_PASSWORD}</password></proxy></proxies></settings>`,
		"pom.xml": `<classifier>tests</classifier><exclusions><exclusion><groupId>x</groupId><artifactId>*</artifactId></exclusion></exclusions>`,
	} {
		if got, err := os.ReadFile(filepath.Join(dir, file)); err != nil || !strings.Contains(string(got), want) {
			t.Errorf("%s is %s, %v", file, got, err)
		}
	}
}

func TestParseList(t *testing.T) {
	t.Parallel()
	got, err := parseList("\nThe following files have been resolved:\n   g:z:jar:1:compile:/my repo/z-1.jar\x1b[36m -- module z\x1b[m\n" +
		"   g:a:jar:linux:2:runtime:/r/a-2-linux.jar -- module a (auto)\n\n")
	want := []Artifact{{"g:z:jar:1", "/my repo/z-1.jar"}, {"g:a:jar:linux:2", "/r/a-2-linux.jar"}}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

func TestEachBuildOfASnapshotIsUploaded(t *testing.T) {
	t.Parallel()
	snapshot := Artifact{Coordinates: "g:a:jar:1-SNAPSHOT"}
	if first, second := snapshot.UploadName(false), snapshot.UploadName(false); first == second {
		t.Errorf("two submits share the blob of %s", first)
	}
}
