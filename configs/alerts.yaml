# Prometheus alert rules. They expect the scrape job to be named "kith".
groups:
  - name: kith
    rules:
      - alert: KithDown
        expr: up{job="kith"} == 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "The node does not answer scrapes. Check its process and log."}
      - alert: KithAbsent
        expr: absent(up{job="kith"})
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Prometheus finds no node to scrape. Check the pods and the service discovery."}
      - alert: KithDatabaseDown
        expr: kith_store_up == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The database is unreachable, read-only or full. Repair it; do not restart the node."}
      - alert: KithTableLocked
        expr: max by (table) (kith_store_table_locked) == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Another PostgreSQL session has locked a table, so writes to it fail. Find the session in pg_locks, and end it."}
      - alert: KithStandbyMissing
        expr: max by (job, server) (kith_store_standby_missing) == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The synchronous standby confirms no writes, so they fail. Start it, or correct synchronous_standby_names."}
      - alert: KithWritesWaiting
        expr: histogram_quantile(0.9, rate(kith_store_wait_seconds_bucket[5m])) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Writes wait for locks or for their turn, so blocks and alerts are slow. Check PostgreSQL's disk, its standby and long transactions."}
      - alert: KithTransactionIDsOld
        expr: max by (server) (kith_store_xid_age) > 1e9
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "PostgreSQL has used about half of its transaction ids. End old transactions, drop unused replication slots, and run VACUUM."}
      - alert: KithSnapshotOld
        expr: max by (server) (kith_store_snapshot_age) > 1e5
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "An old snapshot keeps PostgreSQL from removing dead rows, so queues slow down. Check dumps, long transactions, standbys and replication slots."}
      - alert: KithDiskLow
        expr: kith_disk_free_bytes < kith_disk_size_bytes / 10 and kith_disk_free_bytes < 10 * 2^30
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The database's disk is nearly full. Free some space, or set store.retention."}
      - alert: KithDiskFilling
        expr: predict_linear(kith_disk_free_bytes[6h], 86400) < 0 and kith_disk_free_bytes < kith_disk_size_bytes / 4
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "At this rate, the database's disk is full within a day. Free some space, or set store.retention."}
      - alert: KithCertificateExpiring
        # Renewal is due when a third of the lifetime remains.
        expr: 0 < kith_certificate_remaining_seconds < kith_certificate_lifetime_seconds / 6 and kith_certificate_remaining_seconds < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The certificate expires soon and has not been renewed. Run kith doctor."}
      - alert: KithCertificateInvalid
        expr: kith_certificate_remaining_seconds == 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "The certificate has expired or is missing, so clients cannot connect. Run kith doctor."}
      - alert: KithChangesDelayed
        expr: kith_change_log_lag_seconds > 5
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The node cannot read the change log, so blocks and revocations may not apply. Check its database connection."}
      - alert: KithHistoryStalled
        expr: kith_history_lag_seconds > 5
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Fixes are not being acknowledged. Check the database and its disk."}
      - alert: KithHistoryUnpacked
        expr: kith_history_unpacked_seconds > 3 * 3600 and kith_history_converting == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Packing is behind, so the history disk fills faster. Run kith history compact to see why."}
      - alert: KithArchiveBehind
        expr: kith_history_unarchived_objects > 0
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "Closed days are not reaching the archive. Run kith doctor."}
      - alert: KithDeletionOverdue
        expr: kith_history_deletion_seconds > 6 * 3600
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Deleted history is still in the archive. Run kith doctor."}
      - alert: KithActorsOverdue
        # Every node reports the same database.
        expr: max by (job, kind) (kith_durable_overdue_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A deadline or an erasure has waited over five minutes for an actor of this kind. Run kith actor list --overdue."}
      - alert: KithRedisUnreachable
        expr: kith_instance_serving == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Heartbeats fail, so rooms pause. Run kith doctor on the node."}
      - alert: KithCacheDown
        expr: kith_cache_up == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Users cannot find friends on other nodes. Check the cache server."}
      - alert: KithClusterSplit
        expr: min by (job) (kith_members) < count by (job) (kith_members)
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Running nodes do not see each other. Check the gossip port, TCP and UDP."}
      - alert: KithLinkDown
        expr: kith_links < kith_members - 1
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "The node has no link to a member. Check the link port."}
      - alert: KithSlowPushes
        # With few users, a single slow push is more than 1 %.
        expr: >-
          histogram_quantile(0.99, rate(kith_push_seconds_bucket[5m])) > 1 and
          increase(kith_push_seconds_bucket{le="+Inf"}[5m]) - ignoring (le) increase(kith_push_seconds_bucket{le=~"1|1.0"}[5m]) > 10
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Fix-to-push p99 is above 1 s. Check CPU use, or add a node."}
      - alert: KithOverloaded
        expr: rate(kith_admit_waits_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Clients wait for busy actors. Add CPU or a node."}
      - alert: KithPanics
        expr: increase(kith_actor_panics_total[10m]) > 0
        labels: {severity: warning}
        annotations: {summary: "An actor panicked. Report the stack trace in the log."}
      - alert: KithNoReaper
        expr: sum by (job) (kith_reaper_leading) == 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "No node holds the reaper lease. Run kith status --verbose."}
      - alert: KithReaperAlarm
        expr: increase(kith_reaper_alarms_total[10m]) > 0
        labels: {severity: warning}
        annotations: {summary: "The reaper raised an alarm. Look up its kind in the manual."}
      - alert: KithWebhookBacklog
        expr: kith_webhook_waiting > 1000
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A webhook receiver is down or too slow."}
      - alert: KithFileLimit
        expr: process_open_fds{job="kith"} / process_max_fds > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The node is close to its limit of open files. Raise it, or add a node."}
