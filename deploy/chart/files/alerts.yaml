# Alert rules for Prometheus. The job that scrapes the members is called "ballast", as in docs/reference/metrics.md. Scrape them at least
# every 30 s. A page is for a symptom that needs an operator now, and a ticket is for a cause that can wait for working hours.
# Each alert belongs to a condition in docs/operating/doctor.md, and names its runbook.
groups:
  - name: ballast
    rules:
      # Pages: calls fail or wait.
      - alert: BallastQuorumLost
        # A leader steps down without a majority, so one member that knows a leader proves that there is a quorum.
        expr: max by (job) (up{job="ballast"}) unless max by (job) (ballast_raft_leader_known{job="ballast"}) == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: no member that Prometheus reaches knows a leader
          runbook: docs/runbooks/quorum-lost.md#check-first
      - alert: BallastNoMembers
        # Service discovery lists no member, as when all pods are Pending. Every other rule needs the series of some member.
        expr: absent(up{job="ballast"}) == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: Prometheus finds no member, so no other alert can fire
          runbook: docs/runbooks/quorum-lost.md#check-first
      - alert: BallastCallsFail
        # The rate is a share of time, so traffic cannot hide it.
        # One failover stays below a tenth. Blocked writes count even without callers.
        expr: >-
          max by (job) (rate(ballast_calls_failing_seconds_total{job="ballast"}[2m])) > 0.1
          or max by (job) (ballast_writes_blocked{job="ballast"}) == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: calls fail; ballast status names the cause
          runbook: docs/runbooks/slow-member.md#calls-wait-or-fail
      - alert: BallastVersionNotServed
        expr: max by (job) (ballast_condition{job="ballast", name="version-not-served"}) == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "every operation is refused until an operator runs ballast cluster raise-version 13"
          runbook: docs/runbooks/version-not-served.md#what-it-looks-like
      - alert: BallastCallsWait
        expr: max by (job) (rate(ballast_calls_waiting_seconds_total{job="ballast"}[2m])) > 0.1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "slow calls wait {{ $value | humanizePercentage }} of the time"
          runbook: docs/runbooks/slow-member.md#calls-wait-or-fail
      - alert: BallastOverloaded
        expr: max by (job, instance) (ballast_condition{job="ballast", name="overloaded"}) == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: >-
            {{ $labels.instance }} is overloaded, and a restart does not help; busiest hosts:
            {{- range printf `sort(ballast_overload_host_rank{job="ballast", instance=%q})` $labels.instance | query }}
            {{ .Labels.caller_host }}{{ end }}
          runbook: docs/runbooks/overload.md#what-it-looks-like
      - alert: BallastRequestsRefused
        expr: rate(ballast_requests_refused_total{job="ballast"}[2m]) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is overloaded, and keeps refusing requests"
          runbook: docs/runbooks/overload.md#what-it-looks-like
      - alert: BallastConnectionsRefused
        expr: rate(ballast_connections_closed_total{job="ballast", reason="refused"}[2m]) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} refuses connections to its {{ $labels.listener }} port"
          runbook: docs/runbooks/limits.md#connections
      - alert: BallastMemoryShort
        expr: >-
          max by (instance) (ballast_memory_room{job="ballast", level=~"low|tight|full"}) == 1
          or max by (instance) (ballast_memory_install_bytes{job="ballast"} / ballast_memory_limit_bytes{job="ballast"}) > 7 / 8
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "the memory of {{ $labels.instance }} is low; if it votes, accounts cannot be created"
          runbook: docs/runbooks/memory-low.md#what-it-looks-like
      - alert: BallastWorkerDown
        expr: max by (job, kind, worker) (ballast_workers_active{job="ballast", kind!="trial-restore"}) == 0
        for: 3m
        labels: {severity: page}
        annotations:
          summary: "the worker {{ $labels.kind }} {{ $labels.worker }} has no active process"
          runbook: docs/runbooks/worker-down.md#what-it-looks-like
      - alert: BallastWorkerBehind
        expr: max by (job, kind, worker) (ballast_workers_lag_seconds{job="ballast", kind!="trial-restore"}) > 300
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "the worker {{ $labels.kind }} {{ $labels.worker }} is {{ $value }} s behind"
          runbook: docs/runbooks/worker-down.md#what-it-looks-like

      # Pages: there is no spare voter, or no spare copy of the books.
      - alert: BallastNoSpareVoter
        # The leader decides. A condition that comes and goes counts once it has held for a fifth of 30 minutes. That is more than
        # three restarts of less than two minutes each. Only if no leader is scraped does the rule count the voters.
        expr: >-
          max by (job) (ballast_condition{job="ballast", name="no-spare"}) == 1
          or count_over_time(max by (job) (ballast_condition{job="ballast", name="no-spare"})[30m:15s]) > 24
          and max by (job) (max_over_time(ballast_condition{job="ballast", name="no-spare"}[5m]))
          or count by (job) (ballast_raft_leader_known{job="ballast"} == 1
          unless on (job, instance) ballast_disk_room{job="ballast", level="ample"} == 0
          unless on (job, instance) ballast_disk_writable{job="ballast"} == 0)
          <= (max by (job) (ballast_members{job="ballast", role="voter"}) > 2) / 2 + 1
          unless on (job) ballast_raft_state{job="ballast", state="leader"} == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: there is no spare voter; ballast status names the cause
          runbook: docs/runbooks/member-lost.md#what-it-looks-like
      - alert: BallastHistoryAtRisk
        expr: max by (job) (ballast_history_copies{job="ballast"}) < clamp_max(max by (job) (ballast_members{job="ballast", role="voter"}), 2)
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "a part of the history has one copy or none ({{ $value }}); keep every disk"
          runbook: docs/runbooks/history-missing.md#what-it-looks-like
      - alert: BallastDiverged
        expr: ballast_digest_verdict{job="ballast", verdict!="agreed"} == 1
        for: 0m
        labels: {severity: page}
        annotations:
          summary: "the state of {{ $labels.instance }} is not the others': {{ $labels.verdict }}"
          runbook: docs/runbooks/diverged.md#what-it-looks-like
      - alert: BallastTwoHistories
        expr: ballast_superseded{job="ballast"} == 1
        for: 0m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has stopped writing: its cluster was restored or recovered without it"
          runbook: docs/runbooks/two-histories.md#what-it-looks-like
      - alert: BallastArchivePredecessor
        expr: max by (job) (ballast_condition{job="ballast", name="archive-predecessor"}) == 1
        # A quiet cluster counts as lost for up to two minutes, until the archivers have met.
        for: 3m
        labels: {severity: page}
        annotations:
          summary: "the archive has the data of an earlier cluster, so this one may be an empty replacement of a lost cluster"
          runbook: docs/runbooks/restore-from-backup.md#an-empty-cluster-has-taken-its-place
      - alert: BallastRolledBack
        expr: ballast_rolled_back_members{job="ballast"} > 0
        for: 0m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has proof that other members have lost entries; its disk may have the only copy"
          runbook: docs/runbooks/two-histories.md#what-it-looks-like

      # Tickets.
      - alert: BallastLeaderChanges
        expr: max by (job) (changes(ballast_raft_term{job="ballast"}[15m])) > 3
        for: 0m
        labels: {severity: ticket}
        annotations:
          summary: the leader changes again and again
          runbook: docs/runbooks/leader-lost.md#it-changes-again-and-again
      - alert: BallastMemberLost
        expr: >-
          up{job="ballast"} == 0
          or (ballast_raft_leader_known{job="ballast"} == 0 and on (job) ballast_raft_leader_known{job="ballast"} == 1)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not answer, or is cut off from the leader"
          runbook: docs/runbooks/member-lost.md#what-it-looks-like
      - alert: BallastPanicked
        expr: max by (job, instance) (ballast_condition{job="ballast", name="panicked"}) == 1
        for: 0m
        labels: {severity: ticket}
        annotations:
          summary: "a bug fails calls or pauses background work on {{ $labels.instance }}; its log has the stack"
          runbook: docs/runbooks/every-member-crashes.md#if-the-members-keep-running
      - alert: BallastRestarts
        expr: changes(process_start_time_seconds{job="ballast"}[30m]) > 2
        for: 0m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps restarting"
          runbook: docs/runbooks/bad-configuration.md#what-it-looks-like
      - alert: BallastMemberUnwell
        expr: max by (job, member, cause) (max_over_time(ballast_member_unwell{job="ballast"}[1m])) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.member }} cannot serve callers, and must not lead; cause: {{ $labels.cause }}"
          runbook: docs/runbooks/slow-member.md#what-it-looks-like
      - alert: BallastHistoryCopies
        expr: max by (job) (ballast_history_copies{job="ballast"}) < max by (job) (ballast_members{job="ballast", role="voter"})
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "a part of the history has fewer copies ({{ $value }}) than there are voters; replace no other disk"
          runbook: docs/runbooks/history-missing.md#what-it-looks-like
      - alert: BallastLagging
        expr: ballast_lag_seconds{job="ballast"} > 60
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} s behind its leader"
          runbook: docs/runbooks/slow-member.md#what-it-looks-like
      - alert: BallastSlowLogWrites
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(ballast_log_write_seconds_bucket{job="ballast"}[5m]))) > 0.3
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "one log write in a hundred takes {{ $labels.instance }} more than 0.3 s"
          runbook: docs/runbooks/slow-member.md#what-it-looks-like
      - alert: BallastDiskNotWritable
        expr: ballast_disk_writable{job="ballast"} == 0
        for: 30s
        labels: {severity: ticket}
        annotations:
          summary: "trial writes to the disk of {{ $labels.instance }} fail or hang"
          runbook: docs/runbooks/disk-replaced.md#what-it-looks-like
      - alert: BallastDamaged
        expr: ballast_scrub_damaged{job="ballast"} > 0
        for: 0m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} found damage on its disk or in memory: {{ $labels.part }}"
          runbook: docs/runbooks/disk-replaced.md#what-it-looks-like
      - alert: BallastDiskFillsUp
        expr: ballast_disk_left_seconds{job="ballast"} < 30 * 86400
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: >-
            history will fill the disk of {{ $labels.instance }} in {{ $value | humanizeDuration }}
            {{- range printf `ballast_disk_volume_info{job="ballast", instance=%q}` $labels.instance | query }}
            (the volume of {{ .Labels.filling }}){{ end }}
          runbook: docs/runbooks/disk-full.md#what-it-looks-like
      - alert: BallastDiskLow
        expr: >-
          ballast_disk_free_bytes{job="ballast"} / ballast_disk_size_bytes{job="ballast"} < 0.2
          or on (job, instance) max by (job, instance) (ballast_disk_room{job="ballast", level="ample"}) == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: >-
            less than a fifth of the disk of {{ $labels.instance }} is free, or less than disk_low
            {{- range printf `ballast_disk_volume_info{job="ballast", instance=%q}` $labels.instance | query }}
            (the volume of {{ .Labels.fullest }}){{ end }}
          runbook: docs/runbooks/disk-full.md#what-it-looks-like
      - alert: BallastSnapshotsFail
        expr: increase(ballast_snapshots_failed_total{job="ballast"}[30m]) > 2
        for: 0m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} takes no snapshots, and its log grows"
          runbook: docs/runbooks/snapshots.md#what-it-looks-like
      - alert: BallastMemoryLow
        expr: ballast_memory_install_bytes{job="ballast"} / ballast_memory_limit_bytes{job="ballast"} > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the state needs more than four fifths of the memory of {{ $labels.instance }}"
          runbook: docs/runbooks/memory-low.md#what-it-looks-like
      - alert: BallastWorkersWait
        expr: ballast_workers_waiting{job="ballast"} == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} was restored: top-ups and events wait until an operator finishes the restore"
          runbook: docs/runbooks/restore-from-backup.md#before-callers-come-back
      - alert: BallastLostNumbers
        expr: ballast_lost_number_refused{job="ballast"} == 1
        for: 0m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has refused a reversal or a chargeback by a number that a restore has left in doubt"
          runbook: docs/runbooks/restore-from-backup.md#a-call-by-number-is-refused
      - alert: BallastCertificateEnding
        # Two months before the end, but not before the last quarter of a short life.
        expr: >-
          ballast_certificate_left_seconds{job="ballast"} < 60 * 24 * 3600
          unless ballast_certificate_left_seconds{job="ballast"} > ballast_certificate_life_seconds{job="ballast"} / 4
        for: 0m
        labels: {severity: ticket}
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires soon; with a plan, run ballast cluster apply"
          runbook: docs/runbooks/certificate-ending.md#what-it-looks-like
      - alert: BallastTokenEnding
        expr: min by (job, token) (ballast_token_left_seconds{job="ballast"}) < 14 * 24 * 3600
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "callers with the token {{ $labels.token }} will soon be refused"
          runbook: docs/runbooks/certificate-ending.md#what-it-looks-like
      - alert: BallastAccessDiffers
        expr: max by (job) (ballast_access_digest{job="ballast"}) != min by (job) (ballast_access_digest{job="ballast"})
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "the members differ in who may call them"
          runbook: docs/runbooks/bad-configuration.md#members-admit-different-callers
      - alert: BallastCallerCertificateEnding
        expr: min by (job, identity) (ballast_caller_certificate_left_seconds{job="ballast"}) < 14 * 24 * 3600
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "the certificate of the caller {{ $labels.identity }} expires soon, or has expired"
          runbook: docs/runbooks/certificate-ending.md#what-it-looks-like
      - alert: BallastCallerFails
        # The members decide whether failures persist, and the counter names the caller.
        expr: >-
          sum by (job, caller, cause) (rate(ballast_caller_failures_total{job="ballast", cause!~"token_unchecked|overloaded"}[2m])
          and on (job, instance) ballast_condition{job="ballast", name="caller-fails"} == 1) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "calls of {{ $labels.caller }} keep failing; cause: {{ $labels.cause }}"
          runbook: docs/runbooks/caller-fails.md#what-it-looks-like
      - alert: BallastWorkerCertificateEnding
        expr: max by (job, kind, worker) (ballast_workers_certificates_ending{job="ballast"}) > 0
        for: 0m
        labels: {severity: ticket}
        annotations:
          summary: "the certificate of the worker {{ $labels.kind }} {{ $labels.worker }} expires soon; with a plan, run ballast cluster apply"
          runbook: docs/runbooks/certificate-ending.md#what-it-looks-like
      - alert: BallastWorkerFailing
        expr: >-
          max by (job, kind, worker) (ballast_workers_failing{job="ballast"}) > 0
          or max by (job, kind, worker) (ballast_workers_active{job="ballast", kind="trial-restore"}) == 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "the worker {{ $labels.kind }} {{ $labels.worker }} keeps failing; ballast status says why"
          runbook: docs/runbooks/worker-down.md#what-it-looks-like
      - alert: BallastWorkerAlone
        expr: >-
          max by (job, kind, worker) (ballast_workers_running{job="ballast"}) == 1
          and max by (job, kind, worker) (quantile_over_time(0.5, ballast_workers_running{job="ballast"}[7d])) > 1
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "the worker {{ $labels.kind }} {{ $labels.worker }} has lost its standby"
          runbook: docs/runbooks/worker-down.md#what-it-looks-like
      - alert: BallastBlank
        expr: ballast_phase{job="ballast", phase="blank"} == 1
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has no data, and can neither join nor form its cluster"
          runbook: docs/runbooks/blank-member.md#what-it-looks-like
      - alert: BallastVolumeReplaced
        expr: ballast_volume_replaced_age_seconds{job="ballast"} < 3600
        for: 0m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} came back on an empty volume and has joined again"
          runbook: docs/runbooks/blank-member.md#what-it-looks-like
      - alert: BallastResourceLow
        # Here and in the next rule, a condition counts while it holds for more than a tenth of the time.
        expr: >-
          count_over_time(max by (job, instance, name)
          (ballast_condition{job="ballast", name=~"inodes-low|quota-exceeded|open-files-low|threads-low|connections-full"})[5m:15s]) > 2
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.name }}"
          runbook: docs/runbooks/limits.md#what-it-looks-like
      - alert: BallastCondition
        expr: >-
          count_over_time(max by (job, instance, name) (ballast_condition{job="ballast",
          name=~"cannot-forward|index-failing|index-uncached|snapshot-unreadable|snapshot-refused|membership-unclear|moved|erasure-overdue|http-certificate-ending|certificate-files|certificate-names|priced-top-ups-wait|sink-name-taken"})[5m:15s]) > 2
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.name }}; ballast status says what to do"
          runbook: docs/runbooks/README.md#rare-conditions
  # The job that scrapes the archiver is called "ballast-archive". Without that job, these alerts never fire.
  - name: ballast-archive
    rules:
      - alert: BallastArchiveGap
        expr: time() - ballast_archive_last_gap_timestamp_seconds{job="ballast-archive"} < 24 * 3600
        for: 0m
        labels: {severity: ticket}
        annotations:
          summary: "the archive of {{ $labels.instance }} has got a gap, in which no moment can be restored"
          runbook: docs/runbooks/archive-behind.md#what-it-looks-like
      - alert: BallastArchiveUnverified
        expr: >-
          time() - ballast_archive_verified_timestamp_seconds{job="ballast-archive"} > 26 * 3600
          unless ballast_archive_standby{job="ballast-archive"} == 1
        for: 1440m
        labels: {severity: ticket}
        annotations:
          summary: "the archive of {{ $labels.instance }} has missed its daily trial restore"
          runbook: docs/runbooks/archive-behind.md#what-it-looks-like
