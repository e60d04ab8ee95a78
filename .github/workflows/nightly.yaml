# The slow tier, the searches that take too long for every change, and the check for new advisories.
name: Nightly

on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  slow:
    uses: ./.github/workflows/ci.yaml
    with:
      slow: true

  search:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        make:
          - simulate SEED=${{ github.run_number }}0000 SEEDS=1000 # new seeds in each run
          - simulate SEED=${{ github.run_number }}1000 SEEDS=3000 ARGS=-light
          - simulate SEED=${{ github.run_number }}4000 SEEDS=300 OVERLAY=off # with preemption
          - simulate-planted
          - nemesis-planted
          - fuzz FUZZTIME=60s
          - lint proto-check # with the pinned tools
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
      - run: make ${{ matrix.make }}
      - name: Keep the timelines and inputs that failed
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failures-${{ strategy.job-index }}
          include-hidden-files: true
          if-no-files-found: ignore
          path: |
            .cache/sim
            **/testdata/fuzz
