# Which links ring the alarms, for promtool. A first copy and a short problem do not.
rule_files: [../../deploy/alarms.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'writ_link_lag_seconds{link="a",topic="current"}', values: 0.5x20}
      - {series: 'writ_link_lag_records{link="a",topic="current"}', values: 40x20}
      - {series: 'writ_link_lag_seconds{link="a",topic="first-copy"}', values: 0+60x20}
      - {series: 'writ_link_lag_records{link="a",topic="first-copy"}', values: 9000-100x20}
      - {series: 'writ_link_lag_seconds{link="a",topic="slow"}', values: 0+30x20}
      - {series: 'writ_link_lag_records{link="a",topic="slow"}', values: 0+100x20}
      - {series: 'writ_link_lag_seconds{link="b",topic="unreachable"}', values: 0+60x20}
      - {series: 'writ_link_lag_seconds{link="gains",topic="large"}', values: 0+60x20}
      - {series: 'writ_link_lag_records{link="gains",topic="large"}', values: 9000-100x20}
      - {series: 'writ_link_lag_seconds{link="gains",topic="__consumer_offsets"}', values: 0+60x20}
      - {series: 'writ_link_lag_records{link="gains",topic="__consumer_offsets"}', values: 40x20}
      - {series: 'writ_link_problems{link="a"}', values: 0x18 1 1}
      - {series: 'writ_link_problems{link="b"}', values: 1x20}
      - {series: 'writ_link_topic_fault{link="a",topic="cut",code="link.truncated"}', values: 1x20}
      - {series: 'writ_link_topic_fault{link="a",topic="late",code="link.written"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname, link, topic) (ALERTS{alertname=~"WritLink.*",alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="WritLinkBehind",link="a",topic="slow"}', value: 1}
          - {labels: '{alertname="WritLinkBehind",link="b",topic="unreachable"}', value: 1}
          - {labels: '{alertname="WritLinkFails",link="b"}', value: 1}
          - {labels: '{alertname="WritLinkTopicStopped",link="a",topic="cut"}', value: 1}
          - {labels: '{alertname="WritLinkSourceWritten",link="a",topic="late"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'writ_site_role{job="healthy",instance="east",role="primary"}', values: 1x10}
      - {series: 'writ_site_term{job="healthy",instance="east",link="site"}', values: 0x10}
      - {series: 'writ_site_partner_role{job="healthy",instance="east",role="standby"}', values: 1x10}
      - {series: 'writ_site_role{job="healthy",instance="west",role="standby"}', values: 1x10}
      - {series: 'writ_site_term{job="healthy",instance="west",link="site"}', values: 0x10}
      - {series: 'writ_site_partner_role{job="healthy",instance="west",role="primary"}', values: 1x10}
      - {series: 'writ_site_role{job="both",role="primary"}', values: 1x10}
      - {series: 'writ_site_term{job="both",link="site"}', values: 0x10}
      - {series: 'writ_site_partner_role{job="both",role="primary"}', values: 1x10}
      - {series: 'writ_site_role{job="unlinked",role="standby"}', values: 1x10}
      - {series: 'writ_site_role{job="one-way",role="primary"}', values: 1x10}
      - {series: 'writ_site_role{job="stuck",role="frozen"}', values: 1x10}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="WritSiteTwoPrimaries",job="both"}', value: 1}
          - {labels: '{alertname="WritSiteNotCopying",job="unlinked"}', value: 1}
          - {labels: '{alertname="WritSiteNotCopying",job="one-way"}', value: 1}
          - {labels: '{alertname="WritSiteSwitchStuck",job="stuck"}', value: 1}
