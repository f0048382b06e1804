# SPDX-License-Identifier: Apache-2.0
config: {gust.trusted.networks: [10.244.0.0/16]}
