#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Lists the classes that a warm standby JVM loads. The argument is the log of a worker that was started with
#
#   topology.worker.childopts: "-Xlog:class+init=info,class+load=info:file=/tmp/classes-%p.log"
#
# and killed when its first tuples were acked. The order is the one in which the worker initialized the classes, and stays.
# Left out are what the JVM initializes before any program, what it makes up as it goes, and what is the topology's own.
#
# usage: standby-classes.sh LOG
set -eu
classes=$(dirname "$0")/src/main/resources/org/gust/launcher/classes.txt
awk '
	function spell(name) { gsub("/", ".", name); return name }
	function ours(name) {
		if (name !~ /^(java|jdk|sun)\./) begun = 1
		return begun && name !~ /\+0x|\.0x|\$\$Lambda|\$Proxy|LambdaForm|Species_|Generated[A-Za-z]*Accessor|(Constructor|Field|Method)Access$|^org\.gust\./
	}
	BEGIN {
		print "# What a worker of Storm 2.8.3 on JDK 17 initializes until its first tuple is acked, and, after a minus, only loads, in that order; see standby-classes.sh."
	}
	match($0, /\[class,load *\] [^ ]+ source: (file|jrt|shared)/) {
		split(substr($0, RSTART, RLENGTH), word, " +|\\] *")
		name = spell(word[2])
		if (ours(name) && !(name in place)) { place[name] = ++count; at[count] = "-" name }
	}
	match($0, /\[class,init *\] [0-9]+ Initializing \047[^\047]+\047/) {
		name = substr($0, RSTART, RLENGTH)
		sub(/^[^\047]*\047/, "", name); sub(/\047$/, "", name); name = spell(name)
		if (!ours(name)) next
		if (name in place) delete at[place[name]]
		place[name] = ++count; at[count] = name
	}
	END { for (i = 1; i <= count; i++) if (i in at) print at[i] }
' "$1" >"$classes.new"
mv "$classes.new" "$classes"
