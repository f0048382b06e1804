// SPDX-License-Identifier: Apache-2.0

//go:build live

package kafka

// This file tests a sink whose user has only the ACLs that release 0.2.0 needed.

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

// authorizer leaves each resource open until it has an ACL.
var authorizer = []string{
	"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS", "allow.everyone.if.no.acl.found=true",
}

func allowWrite(t *testing.T, user string, kind kmsg.ACLResourceType, pattern kmsg.ACLResourcePatternType, name string) {
	t.Helper()
	response, err := (&kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kind, ResourceName: name, ResourcePatternType: pattern, Principal: "User:" + user, Host: "*",
		Operation: kmsg.ACLOperationWrite, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}}).RequestWith(t.Context(), broker.Client)
	testbed.Must(t, err)
	testbed.Must(t, kerr.ErrorForCode(response.Results[0].ErrorCode))
	patient.Until(t, "the ACL", func() bool {
		found, err := (&kmsg.DescribeACLsRequest{
			ResourceType: kind, ResourceName: &name, ResourcePatternType: pattern, Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
		}).RequestWith(t.Context(), broker.Client)
		return err == nil && len(found.Resources) > 0
	})
}

func TestLiteralACLsSuffice(t *testing.T) {
	t.Parallel()
	const prefix = "literal"
	topic := newTopic(t, 1)
	allowWrite(t, "other", kmsg.ACLResourceTypeTransactionalId, kmsg.ACLResourcePatternTypePrefixed, prefix)
	allowWrite(t, kafkatest.User, kmsg.ACLResourceTypeTopic, kmsg.ACLResourcePatternTypeLiteral, topic)
	for slot := range idsPerTask {
		id := (&transaction{Stem: stem(prefix, topic, dataflow.Task{Dataflow: "job", Operator: "out"}), Slot: slot}).id()
		allowWrite(t, kafkatest.User, kmsg.ACLResourceTypeTransactionalId, kmsg.ACLResourcePatternTypeLiteral, id)
	}
	s, old := textSink(topic, TransactionalIDPrefix(prefix)), textSink(topic, TransactionalIDPrefix(prefix))
	s.cluster = Cluster{
		Brokers: broker.SASL, TLS: true, CAFile: broker.Dir + "/trust.pem", Mechanism: "PLAIN", User: kafkatest.User,
		Password: func() (string, error) { return kafkatest.Password, nil },
	}
	old.more = []kgo.Opt{kgo.MaxVersions(kversion.V2_7_0())}

	// A new job starts and crashes. Then a writer with the handles of 0.2.0 does so.
	write(t, open(t, s, nil), "lost")
	w := open(t, old, nil)
	exported := prepare(t, w, "a")
	write(t, w, "lost")
	handle, want := exported, []string{"a"}
	for range idsPerTask + 1 {
		fenced := w
		w = open(t, s, handle)
		if err := errors.Join(fenced.Write([]string{"fenced"}, nil), fenced.Flush()); err == nil || !strings.Contains(err.Error(), fixedIDsRisk) {
			t.Errorf("the old process wrote with the result %v", err)
		}
		handle, want = prepare(t, w, "b"), append(want, "b")
		write(t, w, "lost")
	}

	w = open(t, s, handle)
	handle = prepare(t, w, "c")
	_, err := openTask(t, s, dataflow.Task{JobID: "other", Restored: true, Copied: true}, handle)
	if !errors.Is(err, kerr.TransactionalIDAuthorizationFailed) || !strings.Contains(err.Error(), "prefixed ACL") {
		t.Errorf("a copy without ACLs gave %v", err)
	}
	write(t, w, "d")
	testbed.Must(t, w.Commit(handle), w.Commit(prepare(t, w)))
	expectCommitted(t, topic, append(want, "c", "d")...)
}
