// SPDX-License-Identifier: Apache-2.0

// gust's own calls, which are served on the same ports as Storm's.

package nimbus

import (
	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology/scaleout"
)

// processor returns the Thrift processor for Storm's calls and gust's own.
func (n *Nimbus) processor() *storm.NimbusProcessor {
	p := storm.NewNimbusProcessor(n)
	move.Serve(p, n.migration.Move)
	scaleout.Call().Serve(p, n.scaleout.Request)
	span.ShareCall().Serve(p, n.multisite.PackPart)
	span.DeliveryCall().Serve(p, n.multisite.DeliverPart)
	span.StepCall().Serve(p, n.multisite.Step)
	span.SlideCall().Serve(p, n.multisite.Slide)
	span.WorkCall().Serve(p, n.multisite.Work)
	n.blobsync.Serve(p)
	n.serveMonitor(p)
	return p
}

func (n *Nimbus) serveMonitor(p thrift.TProcessor) {
	monitor.GetOverview.Serve(p, n.health.Overview)
	monitor.GetFlow.Serve(p, n.health.Flow)
	monitor.GetHistory.Serve(p, n.health.History)
	monitor.GetMarks.Serve(p, n.health.Marks)
	monitor.GetUsage.Serve(p, n.health.Usage)
	monitor.ServeUsageReports(p, n.health.ReportUsage)
	monitor.ServeDeaths(p, n.detector.ReportDeaths)
	monitor.ServeShortages(p, n.health.ReportShortage)
}
