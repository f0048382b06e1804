# SPDX-License-Identifier: Apache-2.0
#
# An image that stands in for the official Apache Storm image. From the root of the repository:
#
#   make dist
#   docker build -t gust -f packaging/container/Dockerfile .

FROM python:3.15-slim-trixie

# Java 25 is the default. Java 21 runs the topologies on Storm 2, whose workers cannot log in on a newer one.
RUN apt-get update \
 && apt-get install -y --no-install-recommends openjdk-25-jre-headless openjdk-21-jre-headless procps \
 && rm -rf /var/lib/apt/lists/*

ENV STORM_HOME=/apache-storm STORM_CONF_DIR=/conf STORM_DATA_DIR=/data STORM_LOG_DIR=/logs LANG=C.UTF-8 GUST_CONTAINER=true

# BuildKit sets this. With another builder on ARM, pass --build-arg TARGETARCH=arm64.
ARG TARGETARCH
ADD dist/gust-storm_*_linux_${TARGETARCH:-amd64}.tar.gz /opt/
COPY packaging/container/docker-entrypoint.sh /docker-entrypoint.sh

# The user and the paths are those of the official image. Every uid may write to /data and /logs. The links storm-local and logs
# serve a mounted storm.yaml that names no directories. Running the entry point once writes the default storm.yaml, which
# containers with a read-only root or with their own entry point need.
RUN groupadd --gid 1000 storm \
 && useradd --uid 1000 --gid storm --home-dir /data --no-create-home storm \
 && install -d -o storm -g storm /conf \
 && install -d -o storm -g storm -m 1777 /data /logs \
 && ln -s /opt/gust/bin/gust /opt/gust/bin/storm /usr/local/bin/ \
 && ln -s /opt/gust/storm /apache-storm \
 && for release in /opt/gust/storm/releases/*; do ln -s /usr/lib/jvm/java-21-openjdk-* "$release/java"; done \
 && ln -s /opt/gust/bin /apache-storm/bin \
 && ln -s /data /apache-storm/storm-local \
 && ln -s /logs /apache-storm/logs \
 && /docker-entrypoint.sh gust --version

WORKDIR /apache-storm
ENTRYPOINT ["/docker-entrypoint.sh"]
CMD ["storm", "--help"]
