# For "promtool test rules". Each case is healthy for 10 minutes, then fires one alert.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="kith"}', values: 1+0x10 0+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithDown"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'up{job="kith"}', values: 1+0x10 stale}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithAbsent"}', value: 1}]
  - interval: 1m
    input_series:
      - &up {series: 'up{job="kith"}', values: 1+0x31}
      - {series: 'kith_store_up', values: 1+0x10 0+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithDatabaseDown"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_change_log_lag_seconds', values: 0+0x10 30+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithChangesDelayed"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_history_lag_seconds', values: 0+0x10 30+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithHistoryStalled"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_instance_serving', values: 1+0x10 0+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithRedisUnreachable"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_cache_up', values: 1+0x10 0+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithCacheDown"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_members{instance="a"}', values: 2+0x10 1+0x20}
      - {series: 'kith_members{instance="b"}', values: 2+0x10 2+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithClusterSplit"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_links', values: 2+0x10 1+0x20}
      - {series: 'kith_members', values: 3+0x10 3+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithLinkDown"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_push_seconds_bucket{le="1"}', values: 0+60x10 600+0x20}
      - {series: 'kith_push_seconds_bucket{le="5"}', values: 0+60x31}
      - {series: 'kith_push_seconds_bucket{le="+Inf"}', values: 0+60x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithSlowPushes"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_admit_waits_total', values: 0+0x10 60+60x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithOverloaded"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_actor_panics_total', values: 0+0x10 60+60x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithPanics"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_reaper_leading', values: 1+0x10 0+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithNoReaper"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_reaper_alarms_total', values: 0+0x10 60+60x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithReaperAlarm"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_webhook_waiting', values: 3+0x10 2000+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithWebhookBacklog"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'process_open_fds{job="kith"}', values: 10+0x10 95+0x20}
      - {series: 'process_max_fds{job="kith"}', values: 100+0x10 100+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithFileLimit"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_history_unpacked_seconds', values: 3000+0x10 20000+0x20}
      - {series: 'kith_history_converting', values: 0+0x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithHistoryUnpacked"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_history_deletion_seconds', values: 60+0x10 30000+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithDeletionOverdue"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_durable_overdue_seconds{kind="zone",instance="a"}', values: 0+30x30}
      - {series: 'kith_durable_overdue_seconds{kind="zone",instance="b"}', values: 0+30x30}
      - {series: 'kith_durable_overdue_seconds{kind="order",instance="a"}', values: 1+0x30}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname, kind) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: [{labels: '{alertname="KithActorsOverdue",kind="zone"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'up{job="kith"}', values: 1+0x1511}
      - {series: 'kith_history_unarchived_objects', values: 0+0x10 5+0x1500}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples: [{labels: '{alertname="KithArchiveBehind"}', value: 1}]
  # A certificate for 90 days has 29 days left, and then 13.
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_certificate_remaining_seconds', values: 2505600+0x10 1123200+0x20}
      - {series: 'kith_certificate_lifetime_seconds', values: 7776000+0x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithCertificateExpiring"}', value: 1}]
  # A certificate for 6 days has 2 days left, which is when it is renewed, and then 12 hours.
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_certificate_remaining_seconds', values: 172800+0x10 43200+0x20}
      - {series: 'kith_certificate_lifetime_seconds', values: 518400+0x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithCertificateExpiring"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_certificate_remaining_seconds', values: 2505600+0x10 0+0x20}
      - {series: 'kith_certificate_lifetime_seconds', values: 7776000+0x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="KithCertificateInvalid"}', value: 1}]
  # On a large disk, 5 % is still plenty.
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_disk_free_bytes', values: 50e9+0x10 9e9+0x20}
      - {series: 'kith_disk_size_bytes', values: 1000e9+0x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithDiskLow"}', value: 1}]
  # On a small disk, 2 GB is plenty.
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_disk_free_bytes', values: 2e9+0x10 0.5e9+0x20}
      - {series: 'kith_disk_size_bytes', values: 8e9+0x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithDiskLow"}', value: 1}]
  # After 6 hours, the disk loses 12 GB an hour.
  - interval: 1m
    input_series:
      - {series: 'up{job="kith"}', values: 1+0x720}
      - {series: 'kith_disk_free_bytes', values: 200e9+0x360 200e9-0.2e9x359}
      - {series: 'kith_disk_size_bytes', values: 1000e9+0x720}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 6h, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12h
        exp_samples: [{labels: '{alertname="KithDiskFilling"}', value: 1}]
  # A small installation has one slow push in each minute.
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_push_seconds_bucket{le="1"}', values: 0+7x31}
      - {series: 'kith_push_seconds_bucket{le="5"}', values: 0+8x31}
      - {series: 'kith_push_seconds_bucket{le="+Inf"}', values: 0+8x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 25m, exp_samples: []}
  # All of its pushes become slow. Prometheus 3 writes the bounds with a decimal point.
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_push_seconds_bucket{le="1.0"}', values: 0+8x10 80+0x20}
      - {series: 'kith_push_seconds_bucket{le="5.0"}', values: 0+8x31}
      - {series: 'kith_push_seconds_bucket{le="+Inf"}', values: 0+8x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithSlowPushes"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_store_wait_seconds_bucket{for="turn",le="0.5"}', values: 0+60x10 600+0x20}
      - {series: 'kith_store_wait_seconds_bucket{for="turn",le="1"}', values: 0+60x31}
      - {series: 'kith_store_wait_seconds_bucket{for="turn",le="+Inf"}', values: 0+60x31}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithWritesWaiting"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_store_table_locked{table="sos"}', values: _x11 1+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithTableLocked"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: kith_store_standby_missing, values: 0+0x10 1+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithStandbyMissing"}', value: 1}]
  - interval: 1m
    input_series:
      - *up
      - {series: 'kith_store_xid_age{server="store"}', values: 200000000+0x10 1100000000+0x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="KithTransactionIDsOld"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'kith_store_snapshot_age{server="store"}', values: 0+40000x30 0+40000x70} # a dump, and then one that hangs
    promql_expr_test:
      - {expr: 'ALERTS{alertname="KithSnapshotOld",alertstate="firing"}', eval_time: 30m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertname="KithSnapshotOld",alertstate="firing"})
        eval_time: 100m
        exp_samples: [{labels: '{alertname="KithSnapshotOld"}', value: 1}]
