// SPDX-License-Identifier: Apache-2.0

// This file separates the workers' notices from the errors among which they are reported.

package statistics

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func isNotice(e *storm.ErrorInfo) bool {
	_, is := fieldstate.ParseNotice(e.Error)
	_, isSource := kafkaspout.ParseSource(e.Error)
	_, isFastPath := fieldstate.ParseFastPathNotice(e.Error)
	return is || isSource || isFastPath
}

// WithoutNotices returns the true errors in a list.
func WithoutNotices(reported []*storm.ErrorInfo) []*storm.ErrorInfo {
	return slices.DeleteFunc(slices.Clone(reported), isNotice)
}

// lastError returns a component's last true error, or nil.
func (st *Cache) lastError(ctx context.Context, topologyID, component string) (*storm.ErrorInfo, error) {
	last, err := st.Store.LastError(ctx, topologyID, component)
	if last == nil || !isNotice(last) {
		return last, err
	}
	all, err := st.Store.Errors(ctx, topologyID, component)
	all = WithoutNotices(all)
	if len(all) == 0 {
		return nil, err
	}
	return all[0], err
}

// noticeSubject is equal for two notices of which the newer one replaces the older one.
type noticeSubject struct {
	kind   fieldstate.NoticeKind
	remedy string
}

// subjectOf tells a component's weaknesses apart by their remedies, because their reasons contain numbers and names.
func subjectOf(n fieldstate.Notice) noticeSubject {
	subject := noticeSubject{kind: n.Kind}
	if n.Kind == fieldstate.Inexact {
		_, subject.remedy, _ = strings.Cut(n.Text, ". ")
	}
	return subject
}

// FieldNotices returns the newest notice on each subject from each component in this site.
func (st *Cache) FieldNotices(ctx context.Context, t *model.Topology) (notices []problems.FieldNotice, _ error) {
	if t.Code.Conf[config.GustStateFields] == nil && t.Code.User.Spouts[topology.CheckpointID] == nil {
		return nil, nil
	}
	faulty, err := st.Store.Faulty(ctx, t.ID)
	if err != nil && !apierr.Damaged(ctx, err) {
		return nil, err
	}
	for _, component := range slices.Sorted(maps.Keys(faulty)) {
		if t.Code.User.Bolts[component] == nil && t.Code.User.Spouts[component] == nil {
			continue
		}
		reported, err := st.Store.Errors(ctx, t.ID, component)
		if err != nil && !apierr.Damaged(ctx, err) {
			return nil, err
		}
		// The other errors end with their worker's session, so after a crash only the last one is left.
		last, err := st.Store.LastError(ctx, t.ID, component)
		if err != nil && !apierr.Damaged(ctx, err) {
			return nil, err
		}
		if last != nil {
			reported = append(reported, last)
		}
		hasSubject := map[noticeSubject]bool{}
		for _, e := range reported {
			notice, is := fieldstate.ParseNotice(e.Error)
			if !is {
				notice, is = fieldstate.NoticeWithin(e.Error)
			}
			if is && notice.Kind != fieldstate.Halted && !hasSubject[subjectOf(notice)] {
				hasSubject[subjectOf(notice)] = true
				notices = append(notices, problems.FieldNotice{
					Component: component, Text: notice.Text, Time: time.Unix(int64(e.ErrorTimeSecs), 0),
					Restored: notice.Kind == fieldstate.Restored, Large: notice.Kind == fieldstate.Large,
				})
			}
		}
	}
	return notices, nil
}

// Halts returns the reasons for which tasks in this site wait for an operator. Each ends with its worker's session, or when its flag is set.
func (st *Cache) Halts(ctx context.Context, t *model.Topology) (halts []problems.Halt, _ error) {
	isUnproven := t.Code.Conf[config.GustStateStableHashUnproven] != nil
	if !isUnproven && !t.Code.Conf.Bool(config.GustStateTrident, false) && !kafkaspout.FeedsState(t.Code.Conf, t.Code.User) {
		return nil, nil
	}
	faulty, err := st.Store.Faulty(ctx, t.ID)
	if err != nil && !apierr.Damaged(ctx, err) {
		return nil, err
	}
	for _, component := range slices.Sorted(maps.Keys(faulty)) {
		if t.TaskCount(component) == 0 {
			continue
		}
		reported, err := st.Store.Errors(ctx, t.ID, component)
		if err != nil && !apierr.Damaged(ctx, err) {
			return nil, err
		}
		for _, e := range reported {
			notice, _ := fieldstate.ParseNotice(e.Error)
			flag, text, _ := strings.Cut(notice.Text, " ")
			isListed := slices.ContainsFunc(halts, func(h problems.Halt) bool { return h.Flag == flag })
			if notice.Kind == fieldstate.Halted && !faulty[kafkaspout.FlagPrefix+flag] && !isListed {
				halts = append(halts, problems.Halt{Component: component, Flag: flag, Text: text})
			}
		}
	}
	return halts, nil
}

// FastPathNotices returns the notices of this site's workers that have turned their fast path off. Each ends with its worker's session.
func (st *Cache) FastPathNotices(ctx context.Context, t *model.Topology) ([]problems.FastPathNotice, error) {
	if !t.Code.Conf.Bool(config.GustWorkerJavaFast, false) {
		return nil, nil
	}
	reported, err := st.Store.Errors(ctx, t.ID, topology.SystemID)
	if err != nil && !apierr.Damaged(ctx, err) {
		return nil, err
	}
	var notices []problems.FastPathNotice
	for _, e := range reported {
		if reason, is := fieldstate.ParseFastPathNotice(e.Error); is {
			notices = append(notices, problems.FastPathNotice{Host: e.GetHost(), Port: e.GetPort(), Reason: reason})
		}
	}
	return notices, nil
}
