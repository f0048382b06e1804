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
//go:embed federation/sitestore/*.go federation/span/*.go federation/stream/query/*.go internal/accept/*.go internal/account/*.go
//go:embed internal/atomicfile/*.go internal/auth/*.go internal/backoff/*.go internal/backupcopy/*.go internal/brisk/*.go internal/certs/*.go internal/clock/*.go
//go:embed internal/expiry/*.go internal/footprint/*.go internal/gist/*.go internal/histogram/*.go internal/jaas/*.go internal/java/*.go
//go:embed internal/javastream/*.go internal/kafkaclient/*.go internal/kerberos/*.go internal/keystore/*.go internal/lock/*.go internal/logfile/*.go
//go:embed internal/login/*.go internal/openfiles/*.go internal/outage/*.go internal/platform/*.go internal/regular/*.go internal/reload/*.go
//go:embed internal/regroup/*.go internal/reporting/*.go internal/reporting/spec/*.go internal/sasl/*.go internal/stateserver/*.go internal/stormver/*.go
//go:embed internal/tlsconn/*.go internal/wal/*.go internal/workerauth/*.go internal/workertoken/*.go internal/yamlfile/*.go internal/znode/*.go
//go:embed internal/zstdframe/*.go localstate/*.go messaging/frame/*.go messaging/kryo/*.go messaging/link/*.go messaging/native/*.go
//go:embed multilang/*.go multilang/codec/*.go multilang/component/*.go multilang/component/componenttest/*.go
//go:embed multilang/component/kafkaspout/*.go multilang/internal/frame/*.go program/*.go stateapi/*.go stateapi/arena/*.go
//go:embed stateapi/client/*.go stateapi/journal/*.go stateapi/replica/*.go stateapi/segment/*.go stateapi/server/*.go stateapi/shard/*.go
//go:embed stateapi/table/*.go stateapi/wire/*.go thrift/extension/*.go thrift/leader/*.go thrift/monitor/*.go thrift/rpc/*.go
//go:embed thrift/storm/*.go topology/*.go topology/engine/*.go topology/engine/classfile/*.go topology/engine/javaobject/*.go
//go:embed topology/scaleout/*.go tuple/*.go worker/*.go worker/acker/*.go worker/copies/*.go worker/executor/*.go worker/grouping/*.go
//go:embed worker/local/*.go worker/metrics/*.go worker/transfer/*.go zookeeper/jute/*.go
var source embed.FS

// Source returns the embedded files under their paths in the repository. Which files those are can change in any release.
func Source() fs.FS { return source }
