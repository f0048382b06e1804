// SPDX-License-Identifier: Apache-2.0

// This file tests the transfer of blobs, dependencies and credentials, also from a home that describes them falsely.

package gateway

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// putBlob creates or updates a blob.
func putBlob(t *testing.T, c *storm.NimbusClient, key, content string) {
	t.Helper()
	session, err := c.BeginUpdateBlob(t.Context(), key)
	if err != nil {
		session, err = c.BeginCreateBlob(t.Context(), key, &storm.SettableBlobMeta{})
	}
	for chunk := range slices.Chunk([]byte(content), fileChunk) {
		testbed.Must(t, err, c.UploadBlobChunk(t.Context(), session, chunk))
	}
	testbed.Must(t, err, c.FinishBlobUpload(t.Context(), session))
}

func download(ctx context.Context, t *testing.T, c *storm.NimbusClient, session string) (content []byte) {
	t.Helper()
	for {
		chunk, err := c.DownloadBlobChunk(ctx, session)
		testbed.Must(t, err)
		if len(chunk) == 0 {
			return content
		}
		content = append(content, chunk...)
	}
}

func getBlob(t *testing.T, c *storm.NimbusClient, key string) string {
	t.Helper()
	begun, err := c.BeginBlobDownload(t.Context(), key)
	testbed.Must(t, err)
	return string(download(t.Context(), t, c, begun.Session))
}

func (s *site) awaitEmptyInbox(t *testing.T) {
	t.Helper()
	nimbustest.Until(t, "an empty inbox", func() bool {
		left, err := os.ReadDir(filepath.Join(config.LocalDir(s.Conf, ""), "nimbus", "inbox"))
		return err == nil && len(left) == 0
	})
}

func TestBlobsAndDependenciesAreShippedUnderKeysOfTheirOwn(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	ctx, home, member := t.Context(), eu.Client(t), us.Client(t)
	putBlob(t, member, "model", "of us")
	putBlob(t, member, "my.shipped.model", "of us")
	putBlob(t, home, "model", "of eu")
	putBlob(t, home, "dep-a.jar", "a")
	putBlob(t, home, "dep-b.jar", "")
	words := nimbustest.WordCount(1, 1, 1)
	words.DependencyJars, words.DependencyArtifacts = []string{"dep-b.jar"}, []string{"dep-a.jar"}
	large := make([]byte, 900<<10) // as base64 it would not fit into a frame
	_, _ = rand.Read(large)
	words.Bolts["count"].BoltObject = &storm.ComponentObject{SerializedJava: large}
	id := nimbustest.Submit(t, home, "words", config.Conf{
		config.GustTopologySites: map[string]any{"count": "us"}, config.TopologyBlobstoreMap: map[string]any{"model": map[string]any{"workerRestart": true}},
	}, words)
	us.awaitSitePart(t, id)
	code, model := storm.NewStormTopology(), id+".shipped.model"
	text, err := member.GetTopologyConf(ctx, id)
	conf, err2 := config.ParseJSON([]byte(text))
	testbed.Must(t, err, err2, cluster.Decode(ctx, []byte(getBlob(t, member, id+"-stormcode.ser")), code))
	got := fmt.Sprint(conf[config.TopologyBlobstoreMap], []string{getBlob(t, member, model), getBlob(t, member, code.DependencyArtifacts[0]), getBlob(t, member, code.DependencyJars[0])})
	if want := "map[" + model + ":map[localname:model workerRestart:true]] [of eu a ]"; got != want {
		t.Errorf("have %s, want %s", got, want)
	}

	putBlob(t, home, "model", strings.Repeat("x", 3<<20))
	eu.awaitFlowReason(t, "4 MB of JARs and blobs in site us, which grants it 3")
	putBlob(t, home, "model", "newer")
	nimbustest.Until(t, "the update", func() bool { return getBlob(t, member, model) == "newer" })
	us.awaitEmptyInbox(t)

	testbed.Must(t, home.KillTopologyWithOpts(ctx, "words", &storm.KillOptions{WaitSecs: new(int32)}))
	nimbustest.Until(t, "us has its own blobs, and no others", func() bool {
		list, err := member.ListBlobs(ctx, "")
		return err == nil && slices.Equal(list.Keys, []string{"model", "my.shipped.model"}) && getBlob(t, member, "model") == "of us"
	})
}

func TestCredentialsGoOnlyToTrustedSites(t *testing.T) {
	t.Parallel()
	for trusted, want := range map[string]string{"[]": "map[]", `["us"]`: "map[first:1 second:2]"} {
		eu, us := startPair(t, "run")
		ctx, home := t.Context(), eu.Client(t)
		submit := func(more string) error {
			return home.SubmitTopologyWithOpts(ctx, "words", nimbustest.Upload(t, home), `{"gust.topology.sites": {"count": "us"}`+more+"}", nimbustest.WordCount(1, 1, 1),
				&storm.SubmitOptions{InitialStatus: storm.TopologyInitialStatus_ACTIVE, Creds: &storm.Credentials{Creds: map[string]string{"first": "1"}}})
		}
		if err := submit(""); !strings.Contains(fmt.Sprint(err), config.GustTopologyTrustedSites) {
			t.Errorf("without a word on them: %v", err)
		}
		testbed.Must(t, submit(`, "gust.topology.trusted.sites": `+trusted))
		summary, err := home.GetTopologySummaryByName(ctx, "eu/words")
		testbed.Must(t, err)
		us.awaitSitePart(t, summary.ID)
		testbed.Must(t, home.UploadNewCredentials(ctx, "eu/words", &storm.Credentials{Creds: map[string]string{"second": "2"}}))
		nimbustest.Until(t, "the renewal", func() bool { return us.awaitSitePart(t, summary.ID).Revision == 1 })
		creds, err := us.State.Credentials(ctx, summary.ID)
		testbed.Must(t, err)
		if creds == nil {
			creds = &storm.Credentials{}
		}
		if fmt.Sprint(creds.Creds) != want {
			t.Errorf("trusted %s: %v", trusted, creds.Creds)
		}
		us.awaitEmptyInbox(t)
	}
}

func TestAHomeThatLiesAboutItsSitePart(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	us.stop()
	ctx, member := t.Context(), us.Client(t)
	id := eu.submit(t, 1)
	ofEU, err := sitestore.New(eu.State).GatewayProof(ctx)
	ofUS, err2 := sitestore.New(us.State).GatewayProof(ctx)
	parcel, err3 := multisite.SitePartCall().Ask(ctx, eu.Client(t), multisite.Proved[multisite.Addressee]{Proof: ofEU, Request: multisite.Addressee{ID: id, Site: "us"}})
	testbed.Must(t, err, err2, err3)
	honest := download(ctx, t, eu.Client(t), parcel.Session)
	upload := func(content []byte) string {
		location, err := member.BeginFileUpload(ctx)
		for chunk := range slices.Chunk(content, fileChunk) {
			testbed.Must(t, err, member.UploadChunk(ctx, location, chunk))
		}
		testbed.Must(t, member.FinishFileUpload(ctx, location))
		return location
	}
	code := upload([]byte(getBlob(t, eu.Client(t), parcel.Keys[multisite.CodeFile])))
	names := func(blobs string, files int) func(*multisite.SitePart) {
		return func(s *multisite.SitePart) {
			var conf map[string]json.RawMessage
			testbed.Must(t, json.Unmarshal(s.Conf, &conf))
			maps.Copy(conf, map[string]json.RawMessage{config.TopologyBlobstoreMap: []byte(blobs)})
			s.Conf, _ = json.Marshal(conf)
			s.Files = append(s.Files, make([]multisite.File, files)...)
		}
	}
	putBlob(t, member, "secret", "of us")
	for want, lie := range map[string]func(*multisite.SitePart){
		"names 1 blobs, but its site part has 0": names(`{"secret": {}}`, 0),
		"is not a plain file name":               names(`{"a": {"localname": "../../x"}}`, 1),
		"Key not found":                          names(`{"../a": {"localname": "x"}}`, 1),
		"5 MB of JARs":                           names(`{"a": {"ballast": "`+strings.Repeat("x", 4<<20)+`"}}`, 1),
		"at most 500":                            names(`{}`, multisite.MaxBlobs+1),
		"file of -1 bytes":                       func(s *multisite.SitePart) { s.Files[multisite.JarFile].Size = -1 },
		"which grants it 3":                      func(s *multisite.SitePart) { s.Files[multisite.JarFile].Size = 1 << 30 },
		"not as announced":                       func(s *multisite.SitePart) { s.Files[multisite.CodeFile].Size++ },
	} {
		var part multisite.SitePart
		testbed.Must(t, json.Unmarshal(honest, &part))
		lie(&part)
		text, err := json.Marshal(part)
		testbed.Must(t, err)
		d := multisite.Delivery{Peer: "eu", ID: id, Share: upload(text), Files: map[int]string{multisite.CodeFile: code}}
		if _, err := multisite.DeliveryCall().Ask(ctx, member, multisite.Proved[multisite.Delivery]{Proof: ofUS, Request: d}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func TestAMemberListsTheVersionsOfItsHome(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	eu, us := startPairWith(t, func(_ string, conf config.Conf, peer map[string]any) {
		peer["may"] = []any{"run"}
		ports, err := testbed.PortRanges(1, 2) // Both versions need one at the switch.
		testbed.Must(t, err)
		conf[config.GustGatewayPorts] = []any{int64(ports[0]), int64(ports[0] + 1)}
	})
	eu.SupervisorOn(t, "e", nimbustest.Host, map[string]string{"gust.version": "test"}, 6700)
	us.awaitSitePart(t, eu.submit(t, 1))
	client := eu.Client(t)
	code, err := rpc.Encode(t.Context(), nimbustest.WordCount(1, 2, 4))
	testbed.Must(t, err)
	nimbustest.Until(t, "the update to be accepted", func() bool {
		conf := `{"gust.topology.sites": {"count": "us"}, "gust.update.drain.secs": 1, "gust.update.rollback": false}`
		_, err := update.Call().Ask(t.Context(), client, update.Request{Topology: "words", Jar: nimbustest.Upload(t, client), Conf: conf, Code: code})
		if !strings.Contains(fmt.Sprint(err), "unreachable") { // The gateway may not have reported the member yet.
			testbed.Must(t, err)
		}
		return err == nil
	})
	var h update.History
	member := us.Client(t)
	describe := func() string {
		home, err := update.HistoryCall().Ask(t.Context(), client, update.Query{Topology: "words"})
		return fmt.Sprintf("us has %+v, and eu %+v, %v", h, home, err)
	}
	testbed.Poll{Explain: describe}.Until(t, "the second version in us", func() bool {
		h, _ = update.HistoryCall().Ask(t.Context(), member, update.Query{Topology: "words"})
		return h.Current == 2
	})
	if len(h.Versions) != 2 || h.Versions[1].Kind != update.Updated || h.Versions[1].By != "site eu" {
		t.Errorf("the history in us is %+v", h)
	}
}
