# A short list: each linter is here for a mistake that would cost money or a reader's time. What only this project
# knows (which package may import which) is checked by internal/lint.
version: "2"
run:
  allow-serial-runners: true # wait for a run in another clone, instead of failing
  build-tags: [nemesis, lab]
linters:
  default: none
  enable:
    - errcheck     # an ignored error of a disk or a peer is how an acknowledged write gets lost
    - govet        # copied locks, wrong printf verbs, lost cancels
    - staticcheck  # the widest set of real bugs with the fewest false alarms
    - unused       # dead code misleads
    - ineffassign  # a value computed and dropped is usually a bug
    - errorlint    # errors are wrapped here: == and type assertions on them miss
    - nolintlint   # a silenced linter is named, and the reason given
    - revive       # doc comments on what is exported
    - unconvert    # conversions that do nothing hide those that do
    - lll          # a line that passes column 140 is not read to its end
    - usetesting   # tests leave nothing behind: t.TempDir, t.Context
    - modernize    # the analyzers of go fix, so that the code keeps up with Go
  settings:
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (*text/tabwriter.Writer).Flush
    lll:
      line-length: 140
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
          arguments: [disableStutteringCheck]
        - name: package-comments
        - name: context-as-argument
        - name: error-strings
    staticcheck:
      checks: ["all", "-ST1000", "-ST1003", "-ST1016", "-ST1020", "-ST1021", "-ST1022", "-QF*"]
  exclusions:
    generated: strict
    rules:
      # Closing what was only read, or clearing up, in a defer: there is nothing to do about the error.
      - linters: [errcheck]
        source: "defer (.*\\.Close|os\\.RemoveAll)\\("
      # A test that ends stops what it started; the outcome of that is not its subject.
      - linters: [errcheck]
        path: _test\.go
        source: "\\.(Close|Stop|Shutdown)\\("
      # Golden lines of JSON stay whole.
      - linters: [lll]
        path: _test\.go
        source: '\{"'
      # Fakes: the interfaces that they implement say what their methods do.
      - linters: [revive]
        path: server/servertest/
        text: "^exported:"
      # A test compares with what it made itself.
      - linters: [errorlint]
        path: _test\.go
      # "ErrX: what happened" reads better for an error value than a sentence.
      - linters: [revive]
        text: should be of the form
      # The rules are written in the words of fsm/format, as go/types is in its error codes.
      - linters: [staticcheck]
        path: fsm/ledger/
        text: "^ST1001:"
      # The transport carries all the fields that raft has.
      - linters: [staticcheck]
        path: transport/
        text: is deprecated. use RPCHeader.Addr
formatters:
  enable: [gofumpt]
  exclusions:
    generated: strict
