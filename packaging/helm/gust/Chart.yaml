# SPDX-License-Identifier: Apache-2.0
#
# scripts/dist replaces both versions with that of the release.
apiVersion: v2
name: gust
description: A cluster for Apache Storm topologies, whose keyed state survives rollouts
type: application
version: 0.0.0
appVersion: 0.0.0
kubeVersion: ">=1.27.0-0"
