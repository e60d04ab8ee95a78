name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      slow:
        description: Also run the slow tier, which includes test, test-all and compat
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  test:
    if: ${{ !inputs.slow }}
    uses: ./.github/workflows/steps.yaml
    with:
      steps: test tests-packages

  e2e:
    if: ${{ !inputs.slow }}
    uses: ./.github/workflows/steps.yaml
    with:
      steps: tests-e2e

  sdk:
    if: ${{ !inputs.slow }}
    uses: ./.github/workflows/steps.yaml
    with:
      steps: tests-sdk

  other-suites:
    if: ${{ !inputs.slow }}
    uses: ./.github/workflows/steps.yaml
    with:
      steps: tests-others

  simulate:
    uses: ./.github/workflows/steps.yaml
    with:
      steps: build simulate

  lint:
    uses: ./.github/workflows/steps.yaml
    with:
      steps: lint proto-check lint-sdk sdk lint-docs

  compat:
    if: ${{ !inputs.slow }}
    uses: ./.github/workflows/steps.yaml
    with:
      steps: compat

  test-slow:
    if: ${{ inputs.slow }}
    uses: ./.github/workflows/steps.yaml
    with:
      steps: test-slow

  compat-all:
    if: ${{ inputs.slow }}
    uses: ./.github/workflows/steps.yaml
    with:
      steps: compat-all

  faults:
    if: ${{ inputs.slow }}
    uses: ./.github/workflows/steps.yaml
    with:
      steps: power-cuts guards cross-check test-portable

  tools:
    if: ${{ inputs.slow }}
    uses: ./.github/workflows/steps.yaml
    with:
      steps: docs test-bench lab

  macos:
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
          go-version: "1.27"
          check-latest: true
      - run: make build test

  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
      - run: make vulncheck
