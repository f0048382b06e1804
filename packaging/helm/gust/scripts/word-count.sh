#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# The test of "helm test": it runs a word count with keyed state on a Java worker until tuples are acked, and then removes it.
set -eu

name=helm-test
gust demo --save-jar /tmp/words.jar
storm jar -c gust.state.fields=auto -c gust.topology.update=true /tmp/words.jar io.github.guststream.demo.WordCount $name /tmp/$name
trap 'storm kill -w 0 $name' EXIT
deadline=$(($(date +%s) + 180))
until gust topology $name --json | grep -q '"acked": [1-9]'; do
  if [ "$(date +%s)" -ge "$deadline" ]; then
    echo "No tuple has been acked within three minutes." >&2
    gust topology $name >&2
    exit 1
  fi
  sleep 1
done
echo "The word count runs."
