# Which findings of writ doctor ring the alarm, for promtool.
rule_files: [../../deploy/alarms.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'writ_findings{job="never",instance="a",code="backup.missing",severity="critical"}', values: 1x130}
      - {series: 'writ_findings{job="never",instance="b",code="backup.missing",severity="critical"}', values: 1x130}
      - {series: 'writ_findings{job="hourly",code="backup.missing",severity="critical"}', values: 1x65 0x65}
      - {series: 'writ_findings{job="old",code="token.expires",severity="warning"}', values: 2x130}
      - {series: 'writ_findings{job="old",code="topic.deprecated",severity="warning"}', values: 1x130}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 65m, exp_samples: []}
      - expr: count by (job, code) (ALERTS{alertname="WritFinding",alertstate="firing"})
        eval_time: 130m
        exp_samples:
          - {labels: '{job="never",code="backup.missing"}', value: 1}
          - {labels: '{job="old",code="token.expires"}', value: 1}
