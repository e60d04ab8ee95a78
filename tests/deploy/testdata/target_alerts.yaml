# Each test lists all pages that have fired until its eval_time.
rule_files: [../../../deploy/alerts/ballast.yaml]
evaluation_interval: 15s
tests:
  - name: service discovery lists no member any more
    interval: 15s
    input_series:
      - {series: 'up{job="ballast", instance="a"}', values: "1x40 stale"}
      - {series: 'ballast_raft_leader_known{job="ballast", instance="a"}', values: "1x40 stale"}
      - {series: 'ballast_members{job="ballast", instance="a", role="voter"}', values: "1x40 stale"}
    promql_expr_test:
      - expr: &paged group by (alertname, job) (max_over_time(ALERTS{alertstate="firing", severity="page"}[1h]))
        eval_time: 10m
        exp_samples: []
      - expr: *paged
        eval_time: 13m
        exp_samples: &none [{labels: '{alertname="BallastNoMembers", job="ballast"}', value: 1}]
      - {expr: 'group by (alertname, job) (ALERTS{alertstate="firing"})', eval_time: 25m, exp_samples: *none}
  - name: the job has never had a target
    interval: 15s
    input_series:
      - {series: 'up{job="other"}', values: "1x40"}
    promql_expr_test:
      - {expr: *paged, eval_time: 3m, exp_samples: *none}
  - name: the targets are missing for a minute, as when Prometheus restarts
    interval: 15s
    input_series:
      - {series: 'up{job="ballast", instance="a"}', values: "1x10 stale _x4 1x40"}
      - {series: 'ballast_raft_leader_known{job="ballast", instance="a"}', values: "1x10 stale _x4 1x40"}
    promql_expr_test:
      - {expr: *paged, eval_time: 10m, exp_samples: []}
  # The host d replaces b. It joins at 5m and votes from 10m, and b is removed at 15m and leaves the targets at 30m.
  - name: a host is replaced as the guide says
    interval: 15s
    input_series:
      - {series: 'up{job="ballast", instance="a"}', values: "1x160"}
      - {series: 'ballast_raft_leader_known{job="ballast", instance="a"}', values: "1x160"}
      - {series: 'ballast_members{job="ballast", instance="a", role="voter"}', values: "3x40 4x20 3x100"}
      - {series: 'up{job="ballast", instance="c"}', values: "1x160"}
      - {series: 'ballast_raft_leader_known{job="ballast", instance="c"}', values: "1x160"}
      - {series: 'ballast_members{job="ballast", instance="c", role="voter"}', values: "3x40 4x20 3x100"}
      - {series: 'up{job="ballast", instance="b"}', values: "1x61 0x60 stale"}
      - {series: 'ballast_raft_leader_known{job="ballast", instance="b"}', values: "1x61 stale"}
      - {series: 'ballast_members{job="ballast", instance="b", role="voter"}', values: "3x40 4x20 stale"}
      - {series: 'up{job="ballast", instance="d"}', values: "_x10 1x150"}
      - {series: 'ballast_raft_leader_known{job="ballast", instance="d"}', values: "_x10 0x10 1x140"}
      - {series: 'ballast_members{job="ballast", instance="d", role="voter"}', values: "_x20 3x20 4x20 3x100"}
    promql_expr_test:
      - {expr: *paged, eval_time: 39m, exp_samples: []}
  - name: Prometheus gets the new host only after the replacement, so it sees no spare
    interval: 15s
    input_series:
      - {series: 'up{job="ballast", instance="a"}', values: "1x160"}
      - {series: 'ballast_raft_leader_known{job="ballast", instance="a"}', values: "1x160"}
      - {series: 'ballast_members{job="ballast", instance="a", role="voter"}', values: "3x40 4x20 3x100"}
      - {series: 'up{job="ballast", instance="c"}', values: "1x160"}
      - {series: 'ballast_raft_leader_known{job="ballast", instance="c"}', values: "1x160"}
      - {series: 'ballast_members{job="ballast", instance="c", role="voter"}', values: "3x40 4x20 3x100"}
      - {series: 'up{job="ballast", instance="b"}', values: "1x61 0x60 stale"}
      - {series: 'ballast_raft_leader_known{job="ballast", instance="b"}', values: "1x61 stale"}
      - {series: 'ballast_members{job="ballast", instance="b", role="voter"}', values: "3x40 4x20 stale"}
    promql_expr_test:
      - {expr: *paged, eval_time: 39m, exp_samples: [{labels: '{alertname="BallastNoSpareVoter", job="ballast"}', value: 1}]}
