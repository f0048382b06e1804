# SPDX-License-Identifier: Apache-2.0
#
# The .deb and the .rpm. scripts/dist runs nfpm in a directory that has the tree of the archive as gust/, and this directory as packaging/.
name: gust
arch: ${GOARCH}
version: ${VERSION}
section: net
maintainer: The gust authors
homepage: https://github.com/gust-stream/gust
license: Apache-2.0
description: |-
  Replacement for the daemons of Apache Storm
  gust takes the place of Nimbus, the supervisor, the UI, the logviewer and the
  DRPC server, and optionally of ZooKeeper. Storm topologies run on it unchanged.
  The package includes the libraries of Apache Storm 3 and 2 for Java workers,
  and Apache ZooKeeper's server for an ensemble.
contents:
  - {src: gust/bin/gust, dst: /usr/lib/gust/bin/gust}
  - {src: ../lib/gust/bin/gust, dst: /usr/bin/gust, type: symlink}
  - {src: ../lib/gust/bin/gust, dst: /usr/bin/storm, type: symlink}
  - {src: package-home, dst: /usr/lib/gust/storm, type: tree}
  - {src: gust/apache-zookeeper, dst: /usr/lib/gust/apache-zookeeper, type: tree}
  - {src: /etc/storm, dst: /usr/lib/gust/storm/conf, type: symlink}
  - {src: packaging/delegate-cgroups, dst: /usr/lib/gust/delegate-cgroups, file_info: {mode: 0755}}
  - {src: packaging/storm.yaml, dst: /etc/storm/storm.yaml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: packaging/default, dst: /etc/default/gust, type: config|noreplace, file_info: {mode: 0644}}
  - {src: packaging/systemd/*.service, dst: /lib/systemd/system/, packager: deb, file_info: {mode: 0644}}
  - {src: packaging/systemd/*.service, dst: /usr/lib/systemd/system/, packager: rpm, file_info: {mode: 0644}}
  - {src: gust/share/man/man1/*, dst: /usr/share/man/man1/}
  - {src: gust/share/bash-completion/completions/*, dst: /usr/share/bash-completion/completions/}
  - {src: gust/share/fish/vendor_completions.d/*, dst: /usr/share/fish/vendor_completions.d/}
  - {src: gust/share/zsh/site-functions/*, dst: /usr/share/zsh/vendor-completions/, packager: deb}
  - {src: gust/share/zsh/site-functions/*, dst: /usr/share/zsh/site-functions/, packager: rpm}
  - {src: gust/share/doc/gust, dst: /usr/share/doc/gust, type: tree}
scripts:
  preinstall: preinstall # packaging/scripts/preinstall with its program
  postinstall: packaging/scripts/postinstall
  preremove: packaging/scripts/preremove
  postremove: packaging/scripts/postremove
# A host that has Java 17 or later gets no other one, so that an upgrade leaves its topologies on their Java. A new host gets Java 25 if
# its system has that.
overrides:
  deb:
    depends: [passwd]
    recommends: [openjdk-25-jre-headless | openjdk-21-jre-headless | openjdk-17-jre-headless | java17-runtime-headless]
    suggests: [python3, python3-venv]
  rpm:
    depends: [/usr/sbin/useradd]
    recommends: [(java-25-headless or java-21-headless or java-17-headless)]
    suggests: [python3]
