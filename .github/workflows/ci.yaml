name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      steps:
        description: The arguments of .ci/run, such as "slow"
        type: string
        default: ""

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # .ci/run expects root on Debian. Its tests make namespaces and mounts.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init
      volumes:
        - /tmp # on a disk, because the container's overlay hides what the kernel has cached
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility tests build the released commits
          persist-credentials: false
      - name: Trust the clone, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache@v5
        with:
          path: |
            /go/pkg/mod
            ~/.cache/go-build
          # Without **, because the runner's user hashes again after the job, and cannot read the folders that root has made.
          key: go-${{ hashFiles('go.sum', 'tests/go.sum', 'tools/*/go.sum') }}
          restore-keys: go-
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Test
        run: |
          mount -o remount,exec,size=8g /dev/shm # for the tests' files and programs; Docker gives it 64 MiB and noexec
          .ci/run ${{ inputs.steps }}

  macos:
    if: ${{ !inputs.steps }}
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, macos-15-intel]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          check-latest: true
      - run: make build test

  vulnerabilities:
    if: ${{ !inputs.steps }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          check-latest: true
      - run: make vulncheck
