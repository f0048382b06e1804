// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names of the package.

package span

import (
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// StepCall has moved.
//
// Deprecated: Use [multisite.StepCall].
func StepCall() extension.Method[Proved[Step], struct{}] {
	return multisite.StepCall()
}

// SlideCall has moved.
//
// Deprecated: Use [multisite.SlideCall].
func SlideCall() extension.Method[Slide, Slid] {
	return multisite.SlideCall()
}

// WorkCall has moved.
//
// Deprecated: Use [multisite.WorkCall].
func WorkCall() extension.Method[struct{}, []Work] {
	return multisite.WorkCall()
}

// Work has moved.
//
// Deprecated: Use [multisite.Work].
type Work = multisite.Work

// Proved has moved.
//
// Deprecated: Use [multisite.Proved].
type Proved[T any] = multisite.Proved[T]

// Cycle has moved.
//
// Deprecated: Use [multisite.Cycle].
type Cycle = multisite.Cycle

// CyclesOf has moved.
//
// Deprecated: Use [multisite.CyclesOf].
func CyclesOf(conf config.Conf, user *storm.StormTopology) (cycles []Cycle) {
	return multisite.CyclesOf(conf, user)
}

// Seen has moved.
//
// Deprecated: Use [multisite.Seen].
type Seen = multisite.Seen

// Watch has moved.
//
// Deprecated: Use [multisite.Watch].
type Watch = multisite.Watch

// Flow has moved.
//
// Deprecated: Use [multisite.Flow].
type Flow = multisite.Flow

// Part has moved.
//
// Deprecated: Use [multisite.Part].
type Part = multisite.Part

// Holding has moved.
//
// Deprecated: Use [multisite.Holding].
type Holding = multisite.Holding

// Rival has moved.
//
// Deprecated: Use [multisite.Rival].
type Rival = multisite.Rival

// HomeOf has moved.
//
// Deprecated: Use [multisite.HomeOf].
func HomeOf(here string, name stateapi.Name) string {
	return multisite.HomeOf(here, name)
}

// Holdings has moved.
//
// Deprecated: Use [multisite.Holdings].
type Holdings = multisite.Holdings

// HoldingsFor has moved.
//
// Deprecated: Use [multisite.HoldingsFor].
func HoldingsFor(peer string, own, theirs []Holding) []Holding {
	return multisite.HoldingsFor(peer, own, theirs)
}

// Submission has moved.
//
// Deprecated: Use [multisite.Submission].
type Submission = multisite.Submission

// Placement has moved.
//
// Deprecated: Use [multisite.Placement].
type Placement = multisite.Placement

// Plan has moved.
//
// Deprecated: Use [multisite.Plan].
type Plan = multisite.Plan

// Component has moved.
//
// Deprecated: Use [multisite.Component].
type Component = multisite.Component

// Wanted has moved.
//
// Deprecated: Use [multisite.Wanted].
func Wanted(conf config.Conf) bool {
	return multisite.Wanted(conf)
}

// NewPlan has moved.
//
// Deprecated: Use [multisite.NewPlan].
func NewPlan(conf config.Conf, system *storm.StormTopology, tasks topology.Tasks) (p Plan, err error) {
	return multisite.NewPlan(conf, system, tasks)
}

// Workers has moved.
//
// Deprecated: Use [multisite.Workers].
func Workers(conf config.Conf, site string) int32 {
	return multisite.Workers(conf, site)
}

// View has moved.
//
// Deprecated: Use [multisite.View].
type View = multisite.View

// Terms has moved.
//
// Deprecated: Use [multisite.Terms].
type Terms = multisite.Terms

// ViewFor has moved.
//
// Deprecated: Use [multisite.ViewFor].
func ViewFor(here, peer string, spans []Span) View {
	return multisite.ViewFor(here, peer, spans)
}

// Verb has moved.
//
// Deprecated: Use [multisite.Verb].
type Verb = multisite.Verb

// Admit has moved.
//
// Deprecated: Use [multisite.Admit].
const Admit = multisite.Admit

// Renew has moved.
//
// Deprecated: Use [multisite.Renew].
const Renew = multisite.Renew

// Obey has moved.
//
// Deprecated: Use [multisite.Obey].
const Obey = multisite.Obey

// Follow has moved.
//
// Deprecated: Use [multisite.Follow].
const Follow = multisite.Follow

// Note has moved.
//
// Deprecated: Use [multisite.Note].
const Note = multisite.Note

// Place has moved.
//
// Deprecated: Use [multisite.Place].
const Place = multisite.Place

// Forget has moved.
//
// Deprecated: Use [multisite.Forget].
const Forget = multisite.Forget

// Record has moved.
//
// Deprecated: Use [multisite.RecordNotice].
const Record = multisite.RecordNotice

// Notice has moved.
//
// Deprecated: Use [multisite.Notice].
type Notice = multisite.Notice

// Step has moved.
//
// Deprecated: Use [multisite.Step].
type Step = multisite.Step

// Reconcile has moved.
//
// Deprecated: Use [multisite.Reconcile].
func Reconcile(here, peer string, spans []Span, theirs View, steers bool) []Step {
	return multisite.Reconcile(here, peer, spans, theirs, steers)
}

// Room has moved.
//
// Deprecated: Use [multisite.Room].
type Room = multisite.Room

// Policy has moved.
//
// Deprecated: Use [multisite.Policy].
type Policy = multisite.Policy

// Newest has moved.
//
// Deprecated: Use [multisite.Newest].
const Newest = multisite.Newest

// Oldest has moved.
//
// Deprecated: Use [multisite.Oldest].
const Oldest = multisite.Oldest

// Random has moved.
//
// Deprecated: Use [multisite.Random].
const Random = multisite.Random

// Window has moved.
//
// Deprecated: Use [multisite.Window].
const Window = multisite.Window

// Shed has moved.
//
// Deprecated: Use [multisite.Shed].
type Shed = multisite.Shed

// CodeFile has moved.
//
// Deprecated: Use [multisite.CodeFile].
const CodeFile = multisite.CodeFile

// JarFile has moved.
//
// Deprecated: Use [multisite.JarFile].
const JarFile = multisite.JarFile

// FirstBlob has moved.
//
// Deprecated: Use [multisite.FirstBlob].
const FirstBlob = multisite.FirstBlob

// MostBlobs has moved.
//
// Deprecated: Use [multisite.MaxBlobs].
const MostBlobs = multisite.MaxBlobs

// MaxText has moved.
//
// Deprecated: Use [multisite.MaxText].
const MaxText = multisite.MaxText

// MaxFile has moved.
//
// Deprecated: Use [multisite.MaxFile].
const MaxFile = multisite.MaxFile

// Share has moved.
//
// Deprecated: Use [multisite.SitePart].
type Share = multisite.SitePart

// File has moved.
//
// Deprecated: Use [multisite.File].
type File = multisite.File

// ShareCall has moved.
//
// Deprecated: Use [multisite.SitePartCall].
func ShareCall() extension.Method[Proved[Addressee], Parcel] {
	return multisite.SitePartCall()
}

// Addressee has moved.
//
// Deprecated: Use [multisite.Addressee].
type Addressee = multisite.Addressee

// Parcel has moved.
//
// Deprecated: Use [multisite.Parcel].
type Parcel = multisite.Parcel

// DeliveryCall has moved.
//
// Deprecated: Use [multisite.DeliveryCall].
func DeliveryCall() extension.Method[Proved[Delivery], map[int]int64] {
	return multisite.DeliveryCall()
}

// Delivery has moved.
//
// Deprecated: Use [multisite.Delivery].
type Delivery = multisite.Delivery

// Slide has moved.
//
// Deprecated: Use [multisite.Slide].
type Slide = multisite.Slide

// Slid has moved.
//
// Deprecated: Use [multisite.Slid].
type Slid = multisite.Slid

// Answered has moved.
//
// Deprecated: Use [multisite.Answered].
type Answered = multisite.Answered

// NodePrefix has moved.
//
// Deprecated: Use [multisite.NodePrefix].
const NodePrefix = multisite.NodePrefix

// IsSiteNode has moved.
//
// Deprecated: Use [multisite.IsSiteNode].
func IsSiteNode(node string) bool {
	return multisite.IsSiteNode(node)
}

// Span has moved.
//
// Deprecated: Use [multisite.Record].
type Span = multisite.Record

// Trouble has moved.
//
// Deprecated: Use [multisite.Trouble].
type Trouble = multisite.Trouble

// Order has moved.
//
// Deprecated: Use [multisite.Order].
type Order = multisite.Order

// NoteSubmitted has moved.
//
// Deprecated: Use [multisite.NoteSubmitted].
func NoteSubmitted(stored, submitted config.Conf) {
	multisite.NoteSubmitted(stored, submitted)
}

// Shipped has moved.
//
// Deprecated: Use [multisite.Shipped].
func Shipped(stored, site config.Conf) config.Conf {
	return multisite.Shipped(stored, site)
}

// MostStates has moved.
//
// Deprecated: Use [multisite.MaxStates].
const MostStates = multisite.MaxStates

// MostStateName has moved.
//
// Deprecated: Use [multisite.MaxStateName].
const MostStateName = multisite.MaxStateName

// ErrNoState has moved.
//
// Deprecated: Use [multisite.ErrNoState].
var ErrNoState = multisite.ErrNoState

// CopyMode has moved.
//
// Deprecated: Use [multisite.ReplicationMode].
type CopyMode = multisite.ReplicationMode

// Lag has moved.
//
// Deprecated: Use [multisite.Lag].
const Lag = multisite.Lag

// Wait has moved.
//
// Deprecated: Use [multisite.Wait].
const Wait = multisite.Wait

// CopyModeOf has moved.
//
// Deprecated: Use [multisite.ReplicationModeOf].
func CopyModeOf(conf config.Conf) CopyMode {
	return multisite.ReplicationModeOf(conf)
}

// Arrival has moved.
//
// Deprecated: Use [multisite.Arrival].
type Arrival = multisite.Arrival

// Bringing has moved.
//
// Deprecated: Use [multisite.AnnouncedSlide].
type Bringing = multisite.AnnouncedSlide

// Copy has moved.
//
// Deprecated: Use [multisite.Replica].
type Copy = multisite.Replica

// Keeping has moved.
//
// Deprecated: Use [multisite.Keeping].
type Keeping = multisite.Keeping

// Want has moved.
//
// Deprecated: Use [multisite.Want].
type Want = multisite.Want

// Stats has moved.
//
// Deprecated: Use [multisite.Stats].
type Stats = multisite.Stats

// Heard has moved.
//
// Deprecated: Use [multisite.Heard].
type Heard = multisite.Heard

// SiteWorker has moved.
//
// Deprecated: Use [multisite.SiteWorker].
type SiteWorker = multisite.SiteWorker

// StatsQuestion has moved.
//
// Deprecated: Use [multisite.StatsQuestion].
type StatsQuestion = multisite.StatsQuestion

// MaxEarlier has moved.
//
// Deprecated: Use [multisite.MaxEarlier].
const MaxEarlier = multisite.MaxEarlier

// Succession has moved.
//
// Deprecated: Use [multisite.Succession].
type Succession = multisite.Succession

// Wiring has moved.
//
// Deprecated: Use [multisite.Wiring].
type Wiring = multisite.Wiring

// TaskRange has moved.
//
// Deprecated: Use [multisite.TaskRange].
type TaskRange = multisite.TaskRange

// Edge has moved.
//
// Deprecated: Use [multisite.Edge].
type Edge = multisite.Edge

// Conversion has moved.
//
// Deprecated: Use [multisite.Conversion].
type Conversion = multisite.Conversion

// WiringOf has moved.
//
// Deprecated: Use [multisite.WiringOf].
func WiringOf(s Span, conf config.Conf, system *storm.StormTopology) Wiring {
	return multisite.WiringOf(s, conf, system)
}

// Version has moved.
//
// Deprecated: Use [multisite.Version].
type Version = multisite.Version

// LimitVersions has moved.
//
// Deprecated: Use [multisite.LimitVersions].
func LimitVersions(all []Version) (kept []Version) {
	return multisite.LimitVersions(all)
}
