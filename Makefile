# SPDX-License-Identifier: Apache-2.0
#
# The tasks of this project; "make help" lists them. Each is one line or one script.

export STORM_VERSION := 3.2.0
# The release for teams on Storm 2. The tests take Storm's connectors and other modules from it, which also work on Storm 3.
STORM2_VERSION := 2.8.3
STORM_HOME_DIR := build/storm-home/$(STORM_VERSION)
OLDER_VERSIONS := 2.6.4 2.4.0 2.2.1
ZOOKEEPER_VERSION := 3.9.4
FLINK_VERSION := 2.3.0
# The latest release for which there is a Kafka connector, and that connector.
FLINK_KAFKA_VERSION := 2.2.1
FLINK_CONNECTOR_VERSION := 5.0.0-2.2
SPARK_VERSION := 4.1.4
STORM_STOCK_DIR := build/storm-stock/$(STORM_VERSION)
TOPOLOGIES_JAR := build/topologies.jar
STATE_JAR := build/gust-state.jar
STORM_REDIS_DIR := build/storm-redis/$(STORM2_VERSION)

export GUST_STORM_HOME := $(CURDIR)/$(STORM_HOME_DIR)
export GUST_STORM_STOCK := $(CURDIR)/$(STORM_STOCK_DIR)
# An ordinary user's PATH lacks the directories of mkfs.ext4 and others, which would then seem not to be installed.
export PATH := $(PATH):/usr/sbin:/sbin
# Maven runs for seconds at a time, which is too short for the optimizing compiler to pay off.
export MAVEN_OPTS ?= -XX:TieredStopAtLevel=1 -XX:+UseSerialGC

# Only two areas install packages on a Debian root, and three need few or none of the parts for live tests.
MANUAL_PARTS := $(if $(filter-out manual kubernetes,$(AREA)),,debian-root test-dist) $(if $(filter-out manual,$(AREA)),,released-dist) $(if $(filter-out kubernetes,$(AREA)),,kubernetes zookeeper jres)
LIVE_PARTS := $(if $(filter checks fuzz kubernetes,$(AREA)),,storm-older storm-redis storm-hdfs zookeeper kafka-older kdc s3 jres flink-table connector-parts spark crawler compilers)
# The benchmarks on Kubernetes need root, and so do their parts.
KUBERNETES_BENCH_PARTS := $(if $(filter 0,$(shell id -u)),debian-root test-dist kubernetes)

# Go's compiler and linker take a twelfth less processor time if they collect garbage only at this limit.
RARE_GC := GOGC=off GOMEMLIMIT=1GiB

# The option of scripts/setup. "make test" needs fewer packages than the other targets.
SETUP :=

.DEFAULT_GOAL := help
.PHONY: help setup build released state-jar storm-home storm2 storm-older storm-stock storm-redis storm-hdfs zookeeper kafka kafka-older kdc s3 flink flink-table oracles connector-parts spark crawler compilers topologies multilang-children jres ui ui-modules ui-test ui-picture demo dist test-dist released-dist debian-root helm kubernetes check test test-rest ci test-all test-libraries test-binary test-parts ci-packages ci-go-parts ci-other-parts unit lint gen gen-check compat compat-record bench soak fmt tidy clean

help: ## list the tasks
	@awk -F':.*## ' '/^[a-z-]+:.*## / {printf "  make %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

setup: ## install what this machine lacks (JDK, Maven, Python 3, Node, Chromium), saying what
	@scripts/setup $(SETUP)

build: ## build bin/gust and its link bin/storm
	@mkdir -p bin
	CGO_ENABLED=0 go build -trimpath -o bin/gust ./cmd/gust
	@ln -sf gust bin/storm

released: ## build the last release into build/released, for tests of upgrades
	@scripts/released build/released

state-jar: setup ## build the keyed state's JAR for stock workers
	@scripts/state-jar $(STATE_JAR)

storm-home: state-jar ## lay out a Storm home from Maven (the stock workers)
	@scripts/storm-home $(STORM_VERSION) $(STORM_HOME_DIR) --plugin=$(STATE_JAR)

storm2: state-jar ## lay out the workers and daemons of Storm 2.8 and install Java 17, for the tests on that release
	@scripts/storm-home $(STORM2_VERSION) build/storm-home/$(STORM2_VERSION) --plugin=$(STATE_JAR)
	@scripts/storm-home $(STORM2_VERSION) build/storm-stock/$(STORM2_VERSION) --server
	@scripts/jdk 17 build/jdk-17

storm-older: storm2 ## lay out Storm homes of older releases, for tests
	@for version in $(OLDER_VERSIONS); do scripts/storm-home $$version build/storm-home/$$version --plugin=$(STATE_JAR) || exit; done
	@scripts/storm-home 2.4.0 build/storm-stock/2.4.0 --server
	@[ -d build/storm-home/1.2.4/lib-worker ] || scripts/maven-jars build/storm-home/1.2.4/lib-worker --without=ring-cors org.apache.storm:storm-core:1.2.4

storm-stock: setup ## lay out stock Storm's own daemons too, for comparison
	@scripts/storm-home $(STORM_VERSION) $(STORM_STOCK_DIR) --server

storm-redis: setup ## lay out Storm's Redis state from Maven, for comparison
	@scripts/setup --redis
	@scripts/storm-redis $(STORM2_VERSION) $(STORM_REDIS_DIR)

storm-hdfs: storm2 ## lay out Storm's HDFS blob store from Maven, for the test of a migration from it
	@[ -f build/storm-hdfs/storm-hdfs-blobstore-$(STORM2_VERSION).jar ] || scripts/maven-jars build/storm-hdfs \
		-DincludeArtifactIds=storm-hdfs-blobstore,hadoop-client-api,hadoop-client-runtime,storm-autocreds,guava,failureaccess,commons-logging \
		org.apache.storm:storm-hdfs-blobstore:$(STORM2_VERSION)

zookeeper: setup ## lay out Apache ZooKeeper from Maven, for the tests on an ensemble
	@[ -f build/zookeeper/zookeeper-$(ZOOKEEPER_VERSION).jar ] || scripts/maven-jars build/zookeeper \
		org.apache.zookeeper:zookeeper:$(ZOOKEEPER_VERSION) io.dropwizard.metrics:metrics-core:4.1.12.1 org.xerial.snappy:snappy-java:1.1.10.5
	@scripts/apache-zookeeper build/apache-zookeeper

kafka: setup ## lay out a Kafka broker and Storm's spout for it from Maven, for the live tests
	@scripts/kafka $(STORM2_VERSION) build/kafka

kafka-older: setup ## lay out a broker of Kafka 3.9 and older releases of Storm's spout from Maven, for the live tests
	@[ -d build/kafka-3/broker ] || scripts/maven-jars build/kafka-3/broker --without=org.rocksdb org.apache.kafka:kafka_2.13:3.9.1
	@for release in 1.2.4 2.2.1 2.4.0; do [ -d build/kafka-spouts/$$release ] || scripts/maven-jars build/kafka-spouts/$$release --without=org.slf4j \
		org.apache.storm:storm-kafka-client:$$release org.apache.kafka:kafka-clients:2.8.2 || exit; done

kdc: setup ## install MIT Kerberos, for the live tests and the benchmarks of secure clusters
	@scripts/setup --kdc

s3: ## install an S3-compatible server with micromamba, for the live tests of exports
	@scripts/seaweedfs build/seaweedfs

oracles: setup ## install Apache Avro, Java's Protobuf, pyarrow and DuckDB, with which the formats of dataflows are compared
	@scripts/connector-parts --oracles build/connectors

crawler: setup ## lay out StormCrawler from Maven, for the soak
	@[ -d build/crawler ] || scripts/maven-jars build/crawler $(addprefix --without=,org.apache.storm org.apache.logging.log4j org.slf4j org.seleniumhq.selenium) \
		com.digitalpebble.stormcrawler:storm-crawler-core:2.4 com.google.guava:guava:31.1-jre

compilers: setup ## lay out the compilers of Kotlin and Scala from Maven, for the live tests of stored values
	@[ -d build/compilers/kotlin ] || scripts/maven-jars build/compilers/kotlin org.jetbrains.kotlin:kotlin-compiler:2.4.21
	@[ -d build/compilers/scala ] || scripts/maven-jars build/compilers/scala org.scala-lang:scala3-compiler_3:3.9.0

spark: setup ## lay out Apache Spark from Maven, for the live tests of Parquet files
	@[ -f build/connectors/spark/spark-sql_2.13-$(SPARK_VERSION).jar ] || scripts/maven-jars build/connectors/spark --without=org.rocksdb \
		org.apache.spark:spark-sql_2.13:$(SPARK_VERSION)

connector-parts: setup ## install the oracles, PostgreSQL, a schema registry and Confluent's serializers, for the live tests of dataflow connectors
	@scripts/setup --postgres
	@scripts/connector-parts build/connectors

flink-table: setup ## lay out Apache Flink with its SQL from Maven, for the live tests of dataflow operators
	@[ -f build/flink/table/flink-clients-$(FLINK_VERSION).jar ] || scripts/maven-jars build/flink/table org.slf4j:slf4j-simple:1.7.36 \
		$(foreach part,clients table-api-java-bridge table-planner-loader table-runtime,org.apache.flink:flink-$(part):$(FLINK_VERSION))

flink: setup ## lay out Apache Flink from Maven, for the benchmarks of dataflows
	@[ -f build/flink/core/flink-clients-$(FLINK_VERSION).jar ] || scripts/maven-jars build/flink/core org.slf4j:slf4j-simple:1.7.36 \
		$(foreach part,streaming-java clients,org.apache.flink:flink-$(part):$(FLINK_VERSION))
	@[ -f build/flink/kafka/flink-avro-$(FLINK_KAFKA_VERSION).jar ] || scripts/maven-jars build/flink/kafka org.slf4j:slf4j-simple:1.7.36 \
		$(foreach part,streaming-java clients connector-base avro,org.apache.flink:flink-$(part):$(FLINK_KAFKA_VERSION)) \
		org.apache.flink:flink-connector-kafka:$(FLINK_CONNECTOR_VERSION)

topologies: setup ## build the JAR of test and demo topologies
	@scripts/topologies $(TOPOLOGIES_JAR)

multilang-children: setup ## install what tests drive as children: storm.py, storm.js, pystorm, streamparse
	@scripts/multilang-children build/multilang

jres: setup ## install Java 8, 11, 17 and 21, for the tests of older clusters
	@for release in 8 11 17 21; do scripts/jdk $$release build/jdk-$$release || exit; done

ui-modules: setup ## install what builds and tests the web page
	@cd ui/web && { [ node_modules/.package-lock.json -nt package-lock.json ] || npm ci; }

ui: ui-modules ## rebuild the web page's files in ui/web/dist, which are committed
	@cd ui/web && npm run -s format && npm run -s build

ui-test: build storm-home ui-modules ## test the web page in Chromium; screenshots stay in build/ui
	@npm -s --prefix ui/web test

ui-picture: build storm-home ui-modules ## take the README's picture, docs/ui.png, from gust demo --regions
	@node ui/web/test/picture.js

demo: ## run a word count and watch it (Ctrl-C ends it); installs only Java and Maven
	@scripts/setup --demo
	@echo "demo: building gust, which takes a few minutes the first time"
	@$(MAKE) -s build
	@# On a Java before 25, the demo itself lays out Storm 2, and says why.
	@"$${JAVA_HOME:+$$JAVA_HOME/bin/}java" -version 2>&1 | grep -qE 'version "(1[7-9]|2[0-4])' || scripts/storm-home $(STORM_VERSION) $(STORM_HOME_DIR)
	@scripts/demo

dist: ## build archives, .deb, .rpm, the Python wheel and the chart into dist/ (FORMAT=deb for one format, TARGETS=linux/amd64 for one system)
	@scripts/setup --dist
	@scripts/dist $(addprefix --format=,$(FORMAT)) $(TARGETS)

test-dist: setup ## the same for this machine only, into build/dist, for the tests of the manual
	@scripts/dist --out=build/dist linux/$$(go env GOHOSTARCH)

released-dist: setup ## build the .deb of the last release into build/released-dist, for the test of an upgrade
	@scripts/released-dist build/released-dist

debian-root: ## install Debian into build/debian, for the tests of the manual
	@scripts/setup --debootstrap
	@scripts/debian-root build/debian
	@scripts/debian-kernel build/debian build/debian-kernel

helm: ## install Helm into build/helm with micromamba, for the tests of the chart
	@scripts/kubernetes/parts --helm

kubernetes: ## unpack Kubernetes and a container runtime into build/kubernetes, for the live tests of the chart
	@scripts/kubernetes/parts

# What the tests need is made in lanes that run side by side: one compiles, and the others wait for downloads.
# "make test" first compiles the packages that both of its lanes need, because each would otherwise compile them.
test-libraries:
	@. scripts/go-settings && $(RARE_GC) go list -buildvcs=false -export ./scripts/stormhome >/dev/null

test-binary: test-libraries
	@. scripts/go-settings && $(RARE_GC) go build -buildvcs=false -o build/test/bin/gust ./cmd/gust

test-parts: test-libraries
	@. scripts/go-settings && $(MAKE) -s -j1 storm-home topologies multilang-children SETUP=--test

ci-packages: setup
	@scripts/setup --shellcheck

ci-go-parts:
	@. scripts/go-settings && $(RARE_GC) $(MAKE) -s -j1 build released
	@scripts/lint --tools

ci-other-parts: ci-packages
	@. scripts/go-settings && $(MAKE) -s -j1 storm-home storm2 storm-stock topologies multilang-children kafka helm oracles $(MORE_PARTS)

check: ## the short tests and the linters of what has changed; needs only Go and git
	@go run ./scripts/testrun -check $(ARGS)

test: ## the short tests and a few real clusters; skips what has passed with the same inputs
	@$(MAKE) -s -j2 test-binary test-parts
	@scripts/test -area=$(AREA) $(ARGS)

test-rest: ## what CI adds: linters, races, generated code, the longer tests, old releases, Kafka and the browser
	@$(MAKE) -s -j3 ci-go-parts ci-other-parts ui-modules
	@scripts/test -rest -area=$(AREA) $(ARGS)

ci: ## all that CI runs: make test, and then make test-rest
	@$(MAKE) -s test
	@$(MAKE) -s test-rest

test-all: export TEST_INLINING := yes
test-all: ## every check, test and fuzz target, or those of one area (AREA=state)
	@scripts/test -all -area=$(AREA) -list $(ARGS) >/dev/null # refuses a wrong argument before the downloads
	@$(MAKE) -s -j3 ci-go-parts ci-other-parts ui-modules MORE_PARTS="$(LIVE_PARTS) $(MANUAL_PARTS)"
	@scripts/test -all -area=$(AREA) $(ARGS)

unit: ## the Go tests alone, without set-up
	go test -race ./...

lint: ## formatting and linters, of the three Go modules, of new Python and shell files and of the workflow
	@scripts/lint

gen: setup ## regenerate thrift/storm.thrift, its Go code and the tables
	@scripts/gen

gen-check: gen ## prove that the generated code is current
	@git diff --exit-code -- thrift config embed_gen.go docs/reference/config.md docs/start/compatibility.md internal/runtimes/jars

compat: build released storm-home storm-older storm-stock storm-redis storm-hdfs zookeeper kafka kdc s3 topologies jres multilang-children ## every scenario on stock Storm and on gust, compared
	@scripts/compat all

compat-record: storm-home storm-stock topologies ## record stock Storm's answers
	@scripts/compat record

bench: build released storm-home storm2 storm-stock storm-redis kafka kdc flink connector-parts topologies multilang-children ui-modules $(KUBERNETES_BENCH_PARTS) ## stock Storm and gust side by side, ratios printed (ARGS='--rows readme')
	@scripts/bench $(ARGS)

soak: build storm-home topologies kafka crawler ## four applications through routine operation for 90 minutes (ARGS='DURATION SEED')
	@scripts/soak $(ARGS)

fmt: ## format the Go code
	@scripts/lint --fix

tidy: ## tidy the Go modules
	go mod tidy
	cd compat-tests && go mod tidy
	cd bench && go mod tidy

clean: ## remove what was built
	rm -rf bin build dist
