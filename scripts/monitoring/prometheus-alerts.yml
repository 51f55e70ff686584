# Prometheus alert rules. They assume one job for each datacenter.
groups:
  - name: lictor
    rules:
      - alert: LictorAgentGone
        expr: up == 0 and on (job, instance) last_over_time(lictor_runtime_uptime_seconds[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The agent at {{ $labels.instance }} cannot be scraped"
          description: Read its log with journalctl -u lictor.

      - alert: LictorNoLeader
        expr: max by (job) (consul_server_isLeader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No server of {{ $labels.job }} leads"
          description: Writes fail and DNS answers age. Run lictor operator raft list-peers -stale.

      - alert: LictorServerUnhealthy
        expr: min by (job) (consul_autopilot_healthy) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A server of {{ $labels.job }} is down or behind"
          description: Run lictor operator autopilot state.

      - alert: LictorLeaderChanges
        expr: max by (job) (increase(consul_raft_state_leader[15m])) > 4
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.job }} keeps changing"
          description: Check the disks of the servers and the network between them.

      - alert: LictorSlowDisk
        expr: rate(lictor_raft_sync_sum[5m]) / rate(lictor_raft_sync_count[5m]) > 100
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A disk sync at {{ $labels.instance }} takes {{ $value | humanize }} ms"
          description: Every write waits for it. Run lictor doctor.

      - alert: LictorStaleCatalog
        expr: lictor_follower_age_milliseconds / 1000 > 120
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The catalog at {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          description: The agent reaches no server and answers from its last copy.

      - alert: LictorPortDown
        expr: lictor_dataplane_port_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Port {{ $labels.port }} at {{ $labels.instance }} has no link or peer"
          description: The port recovers by itself when they return.

      - alert: LictorCardFailing
        expr: increase(lictor_dataplane_port_faults[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "The card of port {{ $labels.port }} at {{ $labels.instance }} keeps being reset"
          description: The log names the fault and has the driver's messages.

      - alert: LictorAddressConflict
        expr: increase(lictor_dataplane_address_conflicts[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Another station claims an address of {{ $labels.instance }}"
          description: The log names its MAC address.

      - alert: LictorQueriesLost
        expr: |
          sum by (job, instance) (
            rate(lictor_dataplane_receive_dropped[5m]) + rate(lictor_dataplane_send_dropped[5m])
            + rate(lictor_dataplane_punt_dropped_full[5m]) + rate(lictor_dataplane_punt_dropped_late[5m])
            or rate(lictor_dataplane_card_dropped[5m])
          ) / sum by (job, instance) (
            rate(lictor_dataplane_received[5m])
            or rate(lictor_dataplane_card_dropped{reason!="card_send_error"}[5m])
          ) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} loses {{ $value | humanizePercentage }} of its queries"
          description: Run lictor top.

      - alert: LictorServfail
        expr: |
          sum by (job, instance) (rate(lictor_dataplane_answered_by_rcode{rcode="servfail"}[5m]))
          / sum by (job, instance) (rate(lictor_dataplane_answered[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the answers of {{ $labels.instance }} are SERVFAIL"
          description: Run lictor capture 'rcode = servfail'.

      - alert: LictorWorkerBusy
        expr: rate(lictor_dataplane_busy_cycles[5m]) / rate(lictor_dataplane_total_cycles[5m]) > 0.85
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Worker {{ $labels.worker }} at {{ $labels.instance }} is near its limit"
          description: Add lcores or socket_workers. lictor top shows who asks.

      - alert: LictorSyncFailing
        expr: rate(lictor_local_sync_failures[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot register its services"
          description: The log has the error, often a token's missing right.

      - alert: LictorDescriptorsLow
        expr: lictor_runtime_descriptors / lictor_runtime_descriptors_max > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its descriptors"
          description: Raise LimitNOFILE.

      - alert: LictorCertificateExpires
        expr: consul_agent_tls_cert_expiry < 6 * 3600
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          description: Replace it and run lictor reload.
