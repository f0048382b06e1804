// SPDX-License-Identifier: Apache-2.0

// This file has the report of a supervisor whose disk or replica hosts keep it waiting.

package monitor

import (
	"context"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// UsualSyncMillis is the latency of a disk below which a supervisor does not report it.
	UsualSyncMillis = 25
	// MaxContacts limits the contacts in Symptoms.
	MaxContacts = 1000
	// MaxSiteWaits limits the waits for other sites in Symptoms.
	MaxSiteWaits = 100
	// MaxWorkerLinks limits the links between workers in Symptoms.
	MaxWorkerLinks = 100
)

// Symptoms is what a supervisor observes of its disk, the holders of its replicas and its workers' links. It sends the report every second
// while something is unusual, and once more afterwards. Only Nimbus draws conclusions,
// because a supervisor cannot tell its own fault from that of others.
type Symptoms struct {
	Supervisor string       `json:"supervisor"`
	Disk       DiskSymptoms `json:"disk"`
	Contacts   []Contact    `json:"contacts,omitempty"`
	Sites      []SiteWait   `json:"sites,omitempty"`
	Workers    []WorkerLink `json:"workers,omitempty"`
	// Secret proves who sends the report, where supervisors share their keys.
	Secret string `json:"secret,omitempty"`
}

// DiskSymptoms describes the disk of a supervisor's keyed state.
type DiskSymptoms struct {
	Dir string `json:"dir"`
	// StalledMillis is for how long it has completed no write. Error is set if the writes fail.
	StalledMillis int64  `json:"stalledMillis,omitempty"`
	Error         string `json:"error,omitempty"`
	// SyncMillis is how long its last synced write took.
	SyncMillis int64 `json:"syncMillis,omitempty"`
}

// Contact describes a replica host as a primary sees it.
type Contact struct {
	Supervisor string `json:"supervisor"`
	// WaitMillis is for how long a request has been unanswered, and UnreachableMillis for how long new connections have failed.
	WaitMillis        int64 `json:"waitMillis,omitempty"`
	UnreachableMillis int64 `json:"unreachableMillis,omitempty"`
	// LatencyMillis is the time in which it has confirmed the fastest of the recent changes, rounded up. It is 0 if there were none.
	LatencyMillis int64 `json:"latencyMillis,omitempty"`
	// PendingBytes is the most data that was on its way to it at one time, since the last observation.
	PendingBytes int64 `json:"pendingBytes,omitempty"`
}

// SiteWait is a commit that waits for a replica in another site.
type SiteWait struct {
	Topology   string `json:"topology"`
	Site       string `json:"site"`
	WaitMillis int64  `json:"waitMillis"`
}

// WorkerLink is a connection to a worker of the topology with an id, on another supervisor, over which nothing is acknowledged.
type WorkerLink struct {
	Topology   string `json:"topology"`
	Supervisor string `json:"supervisor"`
	WaitMillis int64  `json:"waitMillis"`
	// RefusedPort is set, and WaitMillis is not, if connections to the worker on that port fail at once.
	RefusedPort int64 `json:"refusedPort,omitempty"`
	// UnconnectedPort is set in their place if no connection to the worker on that port has ever lasted. That may be on the same supervisor.
	UnconnectedPort int64 `json:"unconnectedPort,omitempty"`
}

func symptomsCall() extension.Method[Symptoms, struct{}] {
	return extension.Bind[Symptoms, struct{}](extension.ReportSymptoms)
}

// Report sends the report to Nimbus.
func (s Symptoms) Report(ctx context.Context, nimbus *storm.NimbusClient) error {
	_, err := symptomsCall().Ask(ctx, nimbus, s)
	return err
}

// ServeSymptoms registers take as the handler of the reports whose sender passes check. It gets them without the secret.
func ServeSymptoms(p thrift.TProcessor, check func(ctx context.Context, supervisor, secret string) error, take func(Symptoms)) {
	symptomsCall().Serve(p, func(ctx context.Context, s Symptoms) (struct{}, error) {
		if err := check(ctx, s.Supervisor, s.Secret); err != nil {
			return struct{}{}, err
		}
		s.Secret = ""
		take(s)
		return struct{}{}, nil
	})
}
