// SPDX-License-Identifier: Apache-2.0

// This file lists the embedded files.

package gust

import (
	"embed"
	"io/fs"
)

// The Go packages are those that the SDK imports. TestTheGoSDKIsComplete in internal/cli/scaffold names any that is missing.
//
//go:embed python/gust/*.py python/gust/py.typed stateapi/python/gust_state/*.py
//go:embed LICENSE go.mod go.sum stateapi/table/*.s topology/engine/objects/*.ser
//go:embed cluster/*.go cluster/statestore/*.go config/*.go federation/balance/*.go federation/sites/*.go federation/sites/mux/*.go
//go:embed federation/sitestore/*.go federation/span/*.go federation/stream/query/*.go internal/control/workertoken/*.go
//go:embed internal/disk/atomicfile/*.go internal/disk/backupcopy/*.go internal/disk/dirlock/*.go internal/disk/filecache/*.go
//go:embed internal/disk/regularfile/*.go internal/disk/wal/*.go internal/format/javacompat/*.go internal/format/javaserial/*.go
//go:embed internal/format/rescaleproto/*.go internal/format/statettl/*.go internal/format/stormversion/*.go internal/format/textfile/*.go internal/format/yamlfile/*.go
//go:embed internal/format/zstdframe/*.go internal/identity/certs/*.go internal/identity/connectorlogin/*.go internal/identity/jaas/*.go
//go:embed internal/identity/kerberos/*.go internal/identity/keystore/*.go internal/identity/sasl/*.go internal/kafkaclient/*.go
//go:embed internal/netio/accept/*.go internal/netio/lowlatency/*.go internal/netio/tlsconn/*.go internal/security/thriftauth/*.go
//go:embed internal/security/workerauth/*.go internal/state/embedded/*.go internal/sys/backoff/*.go internal/sys/clock/*.go
//go:embed internal/sys/fdlimit/*.go internal/sys/idlemem/*.go internal/sys/osuser/*.go internal/sys/platform/*.go
//go:embed internal/telemetry/failurelog/*.go internal/telemetry/histogram/*.go internal/telemetry/logfile/*.go internal/telemetry/reporters/*.go
//go:embed internal/telemetry/reporters/spec/*.go internal/telemetry/rootcause/*.go internal/znode/*.go localstate/*.go messaging/frame/*.go
//go:embed messaging/kryo/*.go messaging/link/*.go messaging/native/*.go multilang/*.go multilang/codec/*.go multilang/component/*.go
//go:embed multilang/component/componenttest/*.go multilang/component/kafkaspout/*.go multilang/internal/frame/*.go program/*.go stateapi/*.go
//go:embed stateapi/arena/*.go stateapi/client/*.go stateapi/journal/*.go stateapi/replica/*.go stateapi/segment/*.go stateapi/server/*.go
//go:embed stateapi/shard/*.go stateapi/table/*.go stateapi/wire/*.go thrift/extension/*.go thrift/leader/*.go thrift/monitor/*.go thrift/rpc/*.go
//go:embed thrift/storm/*.go topology/*.go topology/engine/*.go topology/engine/classfile/*.go topology/engine/javaobject/*.go
//go:embed topology/scaleout/*.go tuple/*.go worker/*.go worker/acker/*.go worker/copies/*.go worker/executor/*.go worker/grouping/*.go
//go:embed worker/local/*.go worker/metrics/*.go worker/transfer/*.go zookeeper/jute/*.go
var source embed.FS

// Source returns the embedded files under their paths in the repository. Which files those are can change in any release.
func Source() fs.FS { return source }
