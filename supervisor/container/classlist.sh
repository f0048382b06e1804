#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Makes the list of classes for one release of Java from what a worker recorded with -XX:DumpLoadedClassList=RAW (put it into
# topology.worker.childopts, kill the worker when its spout is open). Classes of the JDK's own list are left out, as
# every archive gets that list too.
#
# usage: classlist.sh RAW JAVA_HOME > classlist-RELEASE.txt
set -eu
export LC_ALL=C
jdk=$(mktemp)
trap 'rm -f "$jdk"' EXIT
sed 's/ id: [0-9]*$//' "$2/lib/classlist" | sort -u > "$jdk"
sed 's/ id: [0-9]*$//' "$1" | sort -u | comm -23 - "$jdk" | grep -v -e '^#' -e '^@cp ' -e 'guststream' -e 'org/gust/' -e 'source:' -e '^org/apache/storm/testing/'
