# Prometheus alert rules, for any job name and any number of clusters.
groups:
  - name: kith
    rules:
      # A target counts as a node from its first scrape until it is no longer a target.
      - record: kith:node
        expr: >-
          group by (job, instance) (
            kith_store_up or up{job="kith"} or (up and on (job, instance) kith:node)
          )
      - alert: KithUnhealthy
        expr: kith_health_problem{severity!="info"} == 1
        for: 2m
        annotations: {summary: "Health reports {{ $labels.code }}. Run kith status for the cause and the remedy."}
      - alert: KithDown
        expr: up == 0 and on (job, instance) kith:node
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "The node does not answer scrapes. Check its process and log."}
      - alert: KithAbsent
        expr: absent(kith:node) or (group by (job) (last_over_time(kith:node[1h])) unless group by (job) (kith:node))
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Prometheus finds no node to scrape. Check the pods and the service discovery."}
      - alert: KithRestarts
        # A deploy, its rollback and the rotation of a secret are four restarts.
        expr: changes(process_start_time_seconds[30m]) > 4 and on (job, instance) kith:node
        labels: {severity: critical}
        annotations: {summary: "The node keeps restarting. Ask its service manager for the cause, such as a memory limit or a failed probe."}
      - alert: KithNoReaper
        expr: sum by (job) (kith_reaper_leading) == 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "No node holds the reaper lease. Run kith status --verbose."}
