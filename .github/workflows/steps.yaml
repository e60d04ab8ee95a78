# Runs some steps of .ci/run on one machine. ci.yaml calls it once for each of its jobs.
name: Steps

on:
  workflow_call:
    inputs:
      steps:
        description: The arguments of .ci/run
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # .ci/run expects root on Debian. Its tests make namespaces and mounts.
    container:
      image: golang:1.27-bookworm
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
      - name: Renew the cache each week, because GitHub never updates one
        run: echo "WEEK=$(date +%G-%V)" >>"$GITHUB_ENV"
      - uses: actions/cache@v5
        with:
          path: |
            /go/pkg/mod
            ~/.cache/go-build
            .cache/compat
          # Without **, because the runner's user hashes again after the job, and cannot read the folders that root has made.
          key: go-${{ inputs.steps }}-${{ env.WEEK }}-${{ hashFiles('go.sum', 'tests/go.sum', 'tools/*/go.sum') }}
          restore-keys: |
            go-${{ inputs.steps }}-
            go-
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Test
        run: |
          mount -o remount,exec,size=8g /dev/shm # for the tests' files and programs; Docker gives it 64 MiB and noexec
          .ci/run ${{ inputs.steps }}
      - name: Keep the logs of failed clusters
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs of ${{ inputs.steps }}
          include-hidden-files: true
          if-no-files-found: ignore
          path: |
            .cache/artifacts
            .cache/*.out
