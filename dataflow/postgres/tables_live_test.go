// SPDX-License-Identifier: Apache-2.0

//go:build live

package postgres

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/pgtest"
)

// asBob adds a role without privileges, and returns the address with which it logs in.
func (d database) asBob() Server {
	d.query("CREATE ROLE bob LOGIN PASSWORD '" + pgtest.Password + "'")
	return Server{URL: strings.Replace(d.URL, "ann@", "bob@", 1), Password: d.address.Password}
}

func TestInsertsWhereCopyDoesNotApply(t *testing.T) {
	d := start(t, `CREATE TABLE base (k bigint GENERATED ALWAYS AS IDENTITY, v text); CREATE VIEW seen AS SELECT * FROM base WHERE k > 0 WITH CHECK OPTION;
		CREATE TABLE ruled (k bigint, v text); CREATE TABLE diverted (k bigint, v text, line serial);
		CREATE RULE divert AS ON INSERT TO ruled DO INSTEAD INSERT INTO diverted VALUES (NEW.k, NEW.v);
		CREATE TABLE secured (k bigint, v text); ALTER TABLE secured ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON secured USING (v = current_user)`)
	testbed.Must(t, write(t, Insert[pair](d.address, "seen"), pair{7, "a"}), write(t, Insert[pair](d.address, "ruled"), pair{2, "a"}, pair{1, "b"}))
	d.expect("SELECT k || v FROM base", "7a")
	d.expect("SELECT string_agg(v, '' ORDER BY line) || (SELECT count(*) FROM ruled) FROM diverted", "ab0")
	expectHalt(t, write(t, Insert[pair](d.address, "seen"), pair{8, "a"}, pair{-1, "b"}), "(k, v) = (-1, b)")

	bob := d.asBob()
	d.query("GRANT INSERT ON secured TO bob")
	err := write(t, Insert[pair](bob, "secured"), pair{1, "bob"})
	_, grant, _ := strings.Cut(fmt.Sprint(err), "have its owner run: ")
	if grant == "" {
		t.Fatal(err)
	}
	d.query(grant)
	s := Insert[pair](bob, "secured")
	task := dataflow.Task{JobID: "1"}
	w := open(t, s, task, prepare(t, open(t, s, task, nil), pair{1, "bob"}))
	d.expect("SELECT count(*) FROM secured", "1")
	expectHalt(t, write(t, s, pair{2, "bob"}, pair{3, "ann"}), "(k, v) = (3, ann)")

	// No record is at fault here, and a grant cures it.
	d.query("REVOKE INSERT ON secured FROM bob")
	testbed.Must(t, w.Write([]pair{{4, "bob"}}, nil))
	if err := w.Flush(); err == nil || errors.Is(err, engine.ErrHalted) {
		t.Errorf("without the privilege: %v", err)
	}
}

func TestEveryRefusedRecordIsNamed(t *testing.T) {
	d := start(t, `CREATE TABLE indexed (k bigint PRIMARY KEY, v text UNIQUE); CREATE TABLE raising (k bigint PRIMARY KEY, v text);
		CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			IF NEW.k = 2 THEN RAISE 'no' USING ERRCODE = NEW.v; END IF; RETURN NULL; END $$;
		CREATE TRIGGER refuse AFTER INSERT ON raising FOR EACH ROW EXECUTE FUNCTION refuse();
		CREATE TABLE queries (k bigint PRIMARY KEY, v tsquery);
		CREATE TABLE parent (k bigint PRIMARY KEY); INSERT INTO parent VALUES (1), (3); CREATE TABLE child (k bigint PRIMARY KEY REFERENCES parent, v text)`)
	var long []byte
	for random := rand.New(rand.NewPCG(1, 1)); len(long) < 20000; {
		long = strconv.AppendUint(long, random.Uint64(), 36)
	}
	for _, c := range []struct{ table, value, want string }{
		{"indexed", string(long), "54000"},
		{"raising", "P0001", "P0001"},
		{"raising", "ZZ123", "ZZ123"},
		{"raising", "42501", "42501"},
		{"raising", "XX000", "XX000"},
		{"queries", "a & & b", "42601"},
		{"child", "b", "If another sink writes that row"},
	} {
		for _, s := range []dataflow.Sink[pair]{Insert[pair](d.address, c.table), Upsert[pair](d.address, c.table, "k")} {
			err := write(t, s, pair{1, "a"}, pair{2, c.value}, pair{3, "c"})
			expectHalt(t, err, fmt.Sprintf("(k, v) = (2, %.100s", c.value))
			expectHalt(t, err, c.want)
			d.query("DELETE FROM " + c.table)
		}
	}
	if err := write(t, Insert[pair](d.address, "raising"), pair{2, "40001"}); err == nil || errors.Is(err, engine.ErrHalted) {
		t.Errorf("a failure of serialization: %v", err)
	}
}

func TestAKeyWithAnUnexportedFieldIsRefused(t *testing.T) {
	type visit struct {
		Shop string
		page int
	}
	type row struct{ Key []visit }
	d := start(t, "CREATE TABLE visits (key jsonb PRIMARY KEY)")
	err := write(t, Upsert[row](d.address, "visits", "key"), row{[]visit{{"a", 1}}}, row{[]visit{{"a", 2}}})
	expectHalt(t, err, "the field page")
}

// Two users swap their names by way of a third, which the last row of each key does not show.
func TestUpsertsThatAreValidOnlyInTheirOrder(t *testing.T) {
	type user struct {
		ID    int
		Name  string
		Photo []byte
		Note  *string
	}
	d := start(t, "CREATE TABLE users (id int PRIMARY KEY, name text UNIQUE, photo bytea, note text); INSERT INTO users VALUES (1, 'ann'), (2, 'max')")
	testbed.Must(t, write(t, Upsert[user](d.address, "users", "id"),
		user{ID: 2, Name: "none"}, user{1, "max", []byte{0, '\\'}, new("\\N\t\n\\")}, user{2, "ann", []byte{}, new("")}, user{ID: 3, Name: "eve"}))
	d.expect("SELECT json_agg(json_build_array(name, photo, note) ORDER BY id) FROM users",
		`[["max", "\\x005c", "\\N\t\n\\"], ["ann", "\\x", ""], ["eve", null, null]]`)
}

func TestOptionsOfLibpq(t *testing.T) {
	d := start(t, "CREATE TABLE t (k bigint, v text)")
	parsed, err := url.Parse(d.URL)
	testbed.Must(t, err)
	port := parsed.Port()
	for _, address := range []string{
		d.URL + "?keepalives=1&keepalives_idle=30&keepalives_interval=5&keepalives_count=3&gssencmode=disable&load_balance_hosts=random",
		d.URL + "?keepalives=0&gssencmode=prefer&fallback_application_name=a&ssl_min_protocol_version=TLSv1.3&sslcompression=0",
		"postgres://ann@db.invalid:" + port + "/postgres?hostaddr=127.0.0.1",
		"postgres:///postgres?user=ann&hostaddr=127.0.0.1&port=" + port,
		"user=ann dbname=postgres hostaddr=127.0.0.1 port=" + port,
	} {
		if err := write(t, Insert[pair](Server{URL: address, Password: d.address.Password}, "t"), pair{}); err != nil {
			t.Errorf("%s: %v", address, err)
		}
	}
}
