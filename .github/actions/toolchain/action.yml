# SPDX-License-Identifier: Apache-2.0
name: toolchain
description: Installs the programs that build gust, and micromamba, with which the tests install Helm, Kubernetes, an S3 server and older runtimes.

runs:
  using: composite
  steps:
    # go.mod names the oldest patch of its release, which lacks the security fixes.
    - id: go
      shell: bash
      run: sed -n 's/^go \([0-9]*\.[0-9]*\).*/version=\1.x/p' go.mod >>"$GITHUB_OUTPUT"
    - uses: actions/setup-go@v6
      with:
        go-version: ${{ steps.go.outputs.version }}
        check-latest: true
        cache: false
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - shell: bash
      run: |
        prefix=$RUNNER_TEMP/toolchain
        micromamba create --yes --prefix "$prefix" --channel conda-forge openjdk=25 maven "python=$(cat .python-version)" nodejs=26 gcc=16
        echo "$prefix/bin" >>"$GITHUB_PATH"
        echo "JAVA_HOME=$prefix/lib/jvm" >>"$GITHUB_ENV"
    # conda-forge has only Maven 3.9, which fetches its successor.
    - shell: bash
      env:
        VERSION: 3.10.3
      run: |
        cd "$RUNNER_TEMP"
        mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy "-Dartifact=org.apache.maven:apache-maven:$VERSION:tar.gz:bin" -DoutputDirectory="$PWD"
        tar -xzf "apache-maven-$VERSION-bin.tar.gz"
        echo "$PWD/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
