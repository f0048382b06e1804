// SPDX-License-Identifier: Apache-2.0

// This file defines the names of an export's files, its manifest and the index of each state.

package backup

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	// Version is the highest version of the format. Only an export of several sites has it, which older releases would import into one.
	Version        = 2
	oneSiteVersion = 1
	formatName     = "gust-state-export"

	manifestSuffix = ".json"
	partSuffix     = ".part"
	tmpSuffix      = ".tmp"

	// An export's id consists of its time in this layout, a hyphen and idRandom letters and digits. Ids sort by time.
	idTime   = "20060102T150405.000Z"
	idRandom = 6
	idLength = len(idTime) + 1 + idRandom

	maxManifest = 256 << 20
	// maxDeltas limits the deltas of one image. The next change writes the whole image again.
	maxDeltas = 16
)

// Errors about the files of an export.
var (
	ErrDamaged = errors.New("damaged")
	ErrNewer   = errors.New("written by a newer release of gust")
)

// Manifest describes one export.
type Manifest struct {
	ID string `json:"id"`
	Source
	Time time.Time `json:"time"`
	// Checkpointed is set if all states were exported at one checkpoint.
	Checkpointed bool    `json:"checkpointed"`
	States       []State `json:"states"`
	// Parts has every part that the export needs, including those that earlier exports have written.
	Parts map[string]Part `json:"parts"`
}

// Source says where the states of an export come from. Only exports of one source build on each other, and are pruned together.
type Source struct {
	Topology string `json:"topology"`
	Owner    string `json:"owner"`
	Site     string `json:"site,omitempty"`
}

// State is one task's state in an export.
type State struct {
	Definition stateapi.Definition `json:"definition"`
	// Site is set in an export of several sites, and is then set for all states.
	Site string `json:"site,omitempty"`
	// Routing and Basis are those of relay.CutState.
	Routing string `json:"routing,omitempty"`
	Basis   string `json:"basis,omitempty"`
	// Gaps is relay.CutState.Gaps.
	Gaps []replica.InputGap `json:"gaps,omitempty"`
	relay.Progress
	// Entries and Bytes describe the table in memory, and may be a commit behind.
	Entries uint64 `json:"entries"`
	Bytes   uint64 `json:"bytes"`
	// Index locates the list of the state's pieces.
	Index Ref `json:"index"`
}

// Part has the size of a part, and how many of its bytes the export uses.
type Part struct {
	Size int64 `json:"size"`
	Used int64 `json:"used"`
}

// Ref locates bytes in a part, and has their XXH64.
type Ref struct {
	Part   string `json:"f"`
	Offset int64  `json:"o"`
	Length int64  `json:"l"`
	Sum    uint64 `json:"s,string"`
}

// piece is one relay.Record of a state. Its data are the bytes at Data, changed by each of Deltas in turn.
type piece struct {
	Kind relay.Kind `json:"kind"`
	hashRange
	Data   Ref   `json:"data"`
	Deltas []Ref `json:"deltas,omitempty"`
}

type hashRange struct {
	Prefix uint64 `json:"prefix,string,omitempty"`
	Depth  uint8  `json:"depth,omitempty"`
}

func (p *piece) refs() []Ref { return append([]Ref{p.Data}, p.Deltas...) }

// envelope is the content of a manifest's file. Checksum is the XXH64 of Export without white space.
type envelope struct {
	Format   string          `json:"format"`
	Version  int             `json:"version"`
	Checksum string          `json:"checksum"`
	Export   json.RawMessage `json:"export"`
}

func checksum(text []byte) string { return fmt.Sprintf("%016x", xxhash.Sum64(text)) }

func encodeManifest(m *Manifest) ([]byte, error) {
	export, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	version := oneSiteVersion
	if m.Sites() != nil {
		version = Version
	}
	text, err := json.Marshal(envelope{Format: formatName, Version: version, Checksum: checksum(export), Export: export})
	return append(text, '\n'), err
}

func decodeManifest(text []byte) (*Manifest, error) {
	var e envelope
	err := json.Unmarshal(bytes.TrimPrefix(text, []byte("\ufeff")), &e)
	switch {
	case e.Format == formatName && e.Version > Version:
		return nil, fmt.Errorf("%w: it has format version %d, and this release reads up to %d", ErrNewer, e.Version, Version)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	case e.Format != formatName || e.Version < 1:
		return nil, fmt.Errorf("%w: it is not the manifest of an export", ErrDamaged)
	}
	var export bytes.Buffer
	if json.Compact(&export, e.Export) != nil || checksum(export.Bytes()) != e.Checksum {
		return nil, fmt.Errorf("%w: its checksum is wrong", ErrDamaged)
	}
	m := &Manifest{}
	if err = json.Unmarshal(export.Bytes(), m); err == nil {
		err = m.check()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return m, nil
}

func (m *Manifest) check() error {
	for name := range m.Parts {
		if _, suffix, ok := parseName(name); !ok || suffix != partSuffix {
			return fmt.Errorf("%.100q is not the name of a part", name)
		}
	}
	for i := range m.States {
		if (m.States[i].Site == "") != (m.States[0].Site == "") {
			return errors.New("only some of its states name their site")
		}
		if err := errors.Join(relay.CheckDefinition(m.States[i].Definition), m.checkRef(m.States[i].Index)); err != nil {
			return err
		}
	}
	return nil
}

func (m *Manifest) checkRef(r Ref) error {
	part, ok := m.Parts[r.Part]
	if !ok || r.Length <= 0 || r.Length > relay.MaxRecord || r.Offset < 0 || r.Offset > part.Size || r.Length > part.Size-r.Offset {
		return fmt.Errorf("%d bytes at %d of %.100q are outside the export's parts", r.Length, r.Offset, r.Part)
	}
	return nil
}

// decodeIndex decodes the pieces of one of the manifest's states.
func (m *Manifest) decodeIndex(text []byte) (pieces []piece, _ error) {
	if err := json.Unmarshal(text, &pieces); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	for _, p := range pieces {
		err := relay.Record{Kind: p.Kind, Prefix: p.Prefix, Depth: p.Depth}.Check()
		if len(p.Deltas) > maxDeltas {
			return nil, fmt.Errorf("%w: an image has %d deltas", ErrDamaged, len(p.Deltas))
		}
		for _, r := range p.refs() {
			err = errors.Join(err, m.checkRef(r))
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
		}
	}
	return pieces, nil
}

// newID returns an id that sorts after latest, which may be "", even if the clock has gone back.
func newID(now time.Time, latest string) string {
	now = now.UTC().Truncate(time.Millisecond)
	if then := timeOf(latest); !now.After(then) {
		now = then.Add(time.Millisecond)
	}
	return now.Format(idTime) + "-" + strings.ToLower(rand.Text()[:idRandom])
}

// timeOf returns the time in an id, or the zero time if it is no id.
func timeOf(id string) time.Time {
	if len(id) != idLength || id[len(idTime)] != '-' || strings.Trim(id[len(idTime)+1:], "abcdefghijklmnopqrstuvwxyz234567") != "" {
		return time.Time{}
	}
	t, _ := time.Parse(idTime, id[:len(idTime)]) // zero after an error
	return t
}

func partName(id string, number int64) string {
	return fmt.Sprintf("%s-%06d%s", id, number, partSuffix)
}

// parseName splits the name of a manifest, a part or a temporary file. ok is false for any other file, which is never touched.
func parseName(name string) (id, suffix string, ok bool) {
	if len(name) <= idLength || timeOf(name[:idLength]).IsZero() {
		return "", "", false
	}
	id = name[:idLength]
	rest, temporary := strings.CutSuffix(name[idLength:], tmpSuffix)
	switch number, isPart := strings.CutSuffix(rest, partSuffix); {
	case rest == manifestSuffix:
		suffix = manifestSuffix
	case isPart && len(number) > 1 && number[0] == '-' && strings.Trim(number[1:], "0123456789") == "":
		suffix = partSuffix
	default:
		return "", "", false
	}
	if temporary {
		suffix = tmpSuffix
	}
	return id, suffix, true
}
