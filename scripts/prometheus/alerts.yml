# Alert rules for the metrics of twinlog, to be adapted: twinlog-metrics(1).
# Name this file in rule_files of /etc/prometheus/prometheus.yml.
groups:
  - name: twinlog
    rules:
      - alert: TwinlogSuspended
        expr: twinlog_suspended == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.volume }}: requests wait or fail"
          description: "twinlog status {{ $labels.volume }} says why, on {{ $labels.instance }}."

      - alert: TwinlogSplitBrain
        expr: twinlog_connection_state{state="StandAlone"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.volume }}: the nodes have different data and do not connect"
          description: "See twinlog-guide(7), Split brain. Nothing is overwritten before you choose."

      - alert: TwinlogNoPrimary
        expr: >-
          twinlog_role{state="Secondary"} == 1
          unless on (instance, volume) twinlog_peer_role{state="Primary"} == 1
          unless on (instance, volume) twinlog_view_number == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.volume }}: {{ $labels.instance }} sees no primary"
          description: "twinlog status {{ $labels.volume }} says on each machine whether it may be promoted."

      # Also while the partner is filled again after a restart.
      - alert: TwinlogOneCopy
        expr: twinlog_copies < 2 and on (instance, volume) twinlog_view_number > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: {{ $labels.instance }} does not see two copies"
          description: "Is the other machine up, and the cable? A failure of the last copy now loses what is acknowledged."

      - alert: TwinlogDown
        expr: twinlog_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: the node on {{ $labels.instance }} does not answer"

      - alert: TwinlogTrouble
        expr: twinlog_trouble == 1 or on (instance, volume) twinlog_spool_state{state="failed"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: something is wrong around the node on {{ $labels.instance }}"
          description: "twinlog status {{ $labels.volume }} says what."

      - alert: TwinlogUnsafeSpoolLag
        expr: twinlog_spool_lag_unsafe == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: a crash of both machines can damage the XFS or ext4 that uses it"
          description: "Set spool-lag=0 on {{ $labels.instance }}. See twinlog-spool(7), WITH OTHER FILE SYSTEMS."

      - alert: TwinlogStalls
        expr: increase(twinlog_stalls_total[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: requests were not answered for 0.1 s, several times"

      - alert: TwinlogReconnects
        expr: increase(twinlog_connections_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: the connection between the nodes breaks again and again"

      - alert: TwinlogSlowWrites
        expr: >-
          histogram_quantile(0.99, rate(
          twinlog_request_duration_seconds_bucket{kind="write"}[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.volume }}: one write in a hundred takes {{ $value | humanizeDuration }} or longer"
          description: "twinlog status --watch {{ $labels.volume }} shows what writes wait for."

      - alert: TwinlogMetricsOld
        expr: time() - node_textfile_mtime_seconds{file=~".*/twinlog.prom"} > 180
        labels: {severity: warning}
        annotations:
          summary: "the metrics of twinlog on {{ $labels.instance }} are old: does twinlog-metrics.timer run?"
