# For "promtool test rules".
rule_files: [alerts.yaml]
tests:
  - name: each problem and warning fires with its code and severity
    interval: 1m
    input_series:
      - &up {series: 'up{job="friends",instance="a"}', values: 1+0x90}
      - &node {series: 'kith_store_up{job="friends",instance="a"}', values: 1+0x90}
      - {series: 'kith_health_problem{job="friends",instance="a",code="auth",severity="critical"}', values: 0+0x10 1+0x20}
      - {series: 'kith_health_problem{job="friends",instance="a",code="webhook",severity="warning"}', values: 0+0x10 1+0x20}
      - {series: 'kith_health_problem{job="friends",instance="a",code="link",severity="critical"}', values: 0+0x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname, code, severity) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="KithUnhealthy",code="auth",severity="critical"}', value: 1}
          - {labels: '{alertname="KithUnhealthy",code="webhook",severity="warning"}', value: 1}

  - name: a node stays down, and other programs are ignored
    interval: 1m
    input_series:
      - {series: 'up{job="pods",instance="a"}', values: 1+0x10 0+0x200}
      - {series: 'kith_store_up{job="pods",instance="a"}', values: 1+0x10 stale}
      - {series: 'up{job="pods",instance="other"}', values: 0+0x211}
      - {series: 'process_start_time_seconds{job="pods",instance="other"}', values: 0+60x211}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 200m
        exp_samples: [{labels: '{alertname="KithDown",instance="a"}', value: 1}]

  - name: a node of the job kith has never answered
    interval: 1m
    input_series:
      - {series: 'up{job="kith",instance="a"}', values: 0+0x10}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="KithDown"}', value: 1}]

  - name: there is no node
    interval: 1m
    input_series:
      - {series: 'up{job="other",instance="a"}', values: 1+0x10}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="KithAbsent"}', value: 1}]

  - name: a node is killed every half minute
    interval: 15s
    input_series:
      - {series: 'up{job="friends",instance="a"}', values: 1+0x40 0 1 0 1 0 1 0 1 0 1 1 1}
      - {series: 'kith_store_up{job="friends",instance="a"}', values: 1+0x40 stale 1 stale 1 stale 1 stale 1 stale 1 1 1}
      - {series: 'process_start_time_seconds{job="friends",instance="a"}', values: 1+0x40 stale 615 stale 645 stale 675 stale 705 stale 735 735 735}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: [{labels: '{alertname="KithRestarts"}', value: 1}]

  - name: a deploy with a long drain, its rollback and a replaced pod fire nothing
    interval: 1m
    input_series:
      - {series: 'up{job="friends",instance="a"}', values: 1+0x5 0 1+0x4 0 1+0x20}
      - {series: 'kith_store_up{job="friends",instance="a"}', values: 1+0x5 stale 1+0x4 stale 1+0x20}
      - {series: 'process_start_time_seconds{job="friends",instance="a"}', values: 1+0x5 stale 400+0x4 stale 760+0x20}
      - {series: 'kith_health_problem{job="friends",instance="a",code="draining",severity="info"}', values: 0 1+0x4 stale 0 1+0x3 stale 0+0x20}
      - {series: 'up{job="friends",instance="b"}', values: 1+0x5 0 stale}
      - {series: 'kith_store_up{job="friends",instance="b"}', values: 1+0x5 stale}
    promql_expr_test:
      - {expr: 'last_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}

  - name: four intended restarts fire nothing
    interval: 1m
    input_series:
      - {series: 'up{job="friends",instance="a"}', values: 1+0x20}
      - {series: 'kith_store_up{job="friends",instance="a"}', values: 1+0x20}
      - {series: 'process_start_time_seconds{job="friends",instance="a"}', values: 1 1 100 100 220 220 340 340 460+0x12}
    promql_expr_test:
      - {expr: 'last_over_time(ALERTS[20m])', eval_time: 20m, exp_samples: []}

  - name: two healthy clusters fire nothing, in one job or in two
    interval: 1m
    input_series:
      - *up
      - *node
      - {series: 'kith_members{job="friends",instance="a"}', values: 1+0x90}
      - &leads {series: 'kith_reaper_leading{job="friends",instance="a"}', values: 1+0x90}
      - {series: 'up{job="friends",instance="b"}', values: 1+0x90}
      - {series: 'kith_store_up{job="friends",instance="b"}', values: 1+0x90}
      - {series: 'kith_members{job="friends",instance="b"}', values: 1+0x90}
      - {series: 'kith_reaper_leading{job="friends",instance="b"}', values: 1+0x90}
      - &otherUp {series: 'up{job="staging",instance="c"}', values: 1+0x90}
      - &otherNode {series: 'kith_store_up{job="staging",instance="c"}', values: 1+0x90}
      - {series: 'kith_reaper_leading{job="staging",instance="c"}', values: 1+0x90}
    promql_expr_test:
      - {expr: 'last_over_time(ALERTS[90m])', eval_time: 90m, exp_samples: []}

  - name: one of two clusters has no reaper
    interval: 1m
    input_series:
      - *up
      - *node
      - *leads
      - *otherUp
      - *otherNode
      - {series: 'kith_reaper_leading{job="staging",instance="c"}', values: 1+0x10 0+0x20}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithNoReaper",job="staging"}', value: 1}]

  - name: one of two clusters loses all its targets
    interval: 1m
    input_series:
      - *up
      - *node
      - {series: 'up{job="staging",instance="c"}', values: 1+0x10 stale}
      - {series: 'kith_store_up{job="staging",instance="c"}', values: 1+0x10 stale}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithAbsent",job="staging"}', value: 1}]
