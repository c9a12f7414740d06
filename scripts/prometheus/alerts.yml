# Example alert rules for the metrics of twinlog-status(5); adapt them.
# List this file under rule_files of /etc/prometheus/prometheus.yml.
groups:
  - name: twinlog
    rules:
      - alert: TwinlogNotServed
        expr: twinlog_served == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.volume }}: clients are not served"
          description: >-
            twinlog status {{ $labels.volume }} says why, and what to do.
            See twinlog-status(5), "HEADLINE".

      - alert: TwinlogSuspended
        expr: twinlog_suspended == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.volume }}: I/O is suspended on {{ $labels.instance }}"
          description: >-
            Requests wait or fail; twinlog status {{ $labels.volume }} says
            why.
            See twinlog-recovery(7), "The secondary is lost".

      - alert: TwinlogSplitBrain
        expr: twinlog_connection_state{state="StandAlone"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.volume }}: split brain"
          description: >-
            Each node has data that its peer lacks. Neither copy is
            overwritten.
            See twinlog-recovery(7), "Split brain".

      - alert: TwinlogNoPrimary
        expr: >-
          twinlog_role{state="Secondary"} == 1
          unless on (instance, volume) twinlog_peer_role{state="Primary"} == 1
          unless on (instance, volume) twinlog_view_number == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.volume }}: {{ $labels.instance }} sees no primary"
          description: >-
            Run twinlog status {{ $labels.volume }} on both machines before you
            power either off.
            See twinlog-recovery(7), "No node is primary".

      # This also fires during a long resync.
      - alert: TwinlogOneCopy
        expr: twinlog_copies < 2 and on (instance, volume) twinlog_view_number > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: {{ $labels.instance }} sees fewer than two copies"
          description: >-
            Check the peer and the replication link. Do not restart the node
            that has the only copy, unless its status says write-through: on.
            See twinlog-recovery(7), "A node comes back".

      # This also fires during a long resync.
      - alert: TwinlogTakeoverNotReady
        expr: twinlog_takeover_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: a crash might not be taken over"
          description: >-
            The takeover: line of twinlog status {{ $labels.volume }} says why.
            See twinlog-readiness(7), "FINDINGS".

      # To accept a warning, exclude it, as with reason!="multihost-off".
      - alert: TwinlogTakeoverWarning
        expr: twinlog_takeover_finding{weight="warning"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: twinlog check warns of {{ $labels.reason }}"
          description: >-
            twinlog check {{ $labels.volume }} prints the cause and the remedy.
            See twinlog-readiness(7), "FINDINGS".

      - alert: TwinlogWriteThrough
        expr: >-
          sum without (state)
          (twinlog_write_through_state{state=~"starting|on|stopping"}) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: synchronous writes run at the speed of the pool's disks"
          description: >-
            The write-through: line of twinlog status {{ $labels.volume }} says
            why.
            See twinlog-takeover(7), "WRITE-THROUGH".

      - alert: TwinlogNoWriteThrough
        expr: twinlog_write_through_state{state="refused"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.volume }}: write-through is needed, but refused"
          description: >-
            The next failure can lose acknowledged writes. The write-through:
            line of twinlog status {{ $labels.volume }} has the reason.
            See twinlog-recovery(7), "When write-through is refused".

      - alert: TwinlogLogLoss
        expr: twinlog_log_loss == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.volume }}: the pools were imported without their last writes"
          description: >-
            Check the clients' data. Then run twinlog acknowledge-loss
            {{ $labels.volume }}.
            See twinlog-recovery(7), "A loss was accepted".

      - alert: TwinlogServiceUnknown
        expr: >-
          twinlog_role{state="Primary"} == 1
          and on (instance, volume) twinlog_pool_info
          and on (instance, volume) (
          twinlog_address_state{state="unknown"} == 1
          or twinlog_nfs_state{state="unknown"} == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: the address or NFS is not monitored"
          description: >-
            twinlog check names the unit to restart.
            See twinlog-services(7), "MONITORING".

      - alert: TwinlogNfsStateFull
        expr: twinlog_nfs_state{state="degraded"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: NFS is degraded"
          description: >-
            Some clients are refused, or would lose their locks in a takeover.
            twinlog check {{ $labels.volume }} prints the cause and the remedy.
            See twinlog-readiness(7), "FINDINGS".

      - alert: TwinlogArbiterLost
        expr: twinlog_arbiter_answers == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.volume }}: the arbiter is unusable on {{ $labels.instance }}"
          description: >-
            If either node fails now, the volume may stop. twinlog status
            {{ $labels.volume }} says why.
            See twinlog-recovery(7), "The arbiter fails".

      - alert: TwinlogArbiterDiskLost
        expr: twinlog_arbiter_disks_answering < twinlog_arbiter_disks
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: an arbiter disk does not answer on {{ $labels.instance }}"
          description: >-
            twinlog arbiter status {{ $labels.volume }} names the disk.
            See twinlog-recovery(7), "The arbiter fails".

      - alert: TwinlogDown
        expr: twinlog_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: the node on {{ $labels.instance }} does not answer"
          description: >-
            The node is stopped, does not start, or hangs.
            See twinlog-recovery(7), "The node does not answer".

      # This fires for a day.  Silence it after you have removed a volume.
      - alert: TwinlogGone
        expr: max_over_time(twinlog_up[1d]) unless twinlog_up
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: {{ $labels.instance }} no longer reports this volume"
          description: >-
            The machine or its node exporter is down, or the volume is no
            longer configured there.
            See twinlog-recovery(7), "The metrics are gone".

      - alert: TwinlogTrouble
        expr: twinlog_trouble == 1 or on (instance, volume) twinlog_spool_state{state="failed"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: health warning or failed spool on {{ $labels.instance }}"
          description: >-
            Read the trouble: and spool: lines of twinlog status
            {{ $labels.volume }}.
            See twinlog-recovery(7), "Texts after trouble:".

      - alert: TwinlogStalls
        expr: increase(twinlog_stalls_total[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: I/O has repeatedly stalled for 0.1 s or longer"
          description: >-
            See twinlog-recovery(7), "Writes are slow".

      - alert: TwinlogReconnects
        expr: increase(twinlog_connections_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: the replication link keeps reconnecting"
          description: >-
            See twinlog-recovery(7), "The nodes do not connect".

      - alert: TwinlogSlowWrites
        expr: >-
          histogram_quantile(0.99, rate(
          twinlog_request_duration_seconds_bucket{kind="write"}[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: p99 write latency is {{ $value | humanizeDuration }}"
          description: >-
            twinlog status --watch {{ $labels.volume }} shows what writes wait
            for.
            See twinlog-recovery(7), "Writes are slow".

      - alert: TwinlogMetricsOld
        expr: time() - node_textfile_mtime_seconds{file=~".*/twinlog.prom"} > 180
        labels: {severity: warning}
        annotations:
          summary: "the twinlog metrics of {{ $labels.instance }} are stale"
          description: >-
            Check twinlog-metrics.timer.
            See twinlog-recovery(7), "The metrics are old".
