rule_files: [../../../deploy/alerts/ballast.yaml]
tests:
  - interval: 1m
    input_series:
      # A year, with 59 and 61 days left.
      - {series: 'ballast_certificate_life_seconds{job="ballast", instance="year-late"}', values: "31536000"}
      - {series: 'ballast_certificate_left_seconds{job="ballast", instance="year-late"}', values: "5097600"}
      - {series: 'ballast_certificate_life_seconds{job="ballast", instance="year"}', values: "31536000"}
      - {series: 'ballast_certificate_left_seconds{job="ballast", instance="year"}', values: "5270400"}
      # 90 days, with 29 left: cert-manager has just become due.
      - {series: 'ballast_certificate_life_seconds{job="ballast", instance="quarter"}', values: "7776000"}
      - {series: 'ballast_certificate_left_seconds{job="ballast", instance="quarter"}', values: "2505600"}
      # A day, with 2 and 8 hours left.
      - {series: 'ballast_certificate_life_seconds{job="ballast", instance="day-late"}', values: "86400"}
      - {series: 'ballast_certificate_left_seconds{job="ballast", instance="day-late"}', values: "7200"}
      - {series: 'ballast_certificate_life_seconds{job="ballast", instance="day"}', values: "86400"}
      - {series: 'ballast_certificate_left_seconds{job="ballast", instance="day"}', values: "28800"}
      # A member that does not report the life.
      - {series: 'ballast_certificate_left_seconds{job="ballast", instance="old"}', values: "1123200"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BallastCertificateEnding"})
        eval_time: 1m
        exp_samples:
          - {labels: '{instance="year-late"}', value: 1}
          - {labels: '{instance="day-late"}', value: 1}
          - {labels: '{instance="old"}', value: 1}
