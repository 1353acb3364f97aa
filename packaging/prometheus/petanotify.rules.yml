# Prometheus alerting rules for the metrics of petanotify. To write these metrics, set
# metrics.textfile, see petanotify.toml(5). Copy this file to a folder that rule_files in
# prometheus.yml lists.
#
# The first group reports errors of petanotify itself, such as mails that cannot be sent. The second
# group reports the same problems as the mails. Remove it if you do not want both. Like the
# mails, it leaves out what is silenced or acknowledged, except what is urgent.
#
# After a change, run: promtool check rules petanotify.rules.yml

groups:
  - name: petanotify
    rules:
      - alert: PetanotifyPassOverdue
        expr: time() - petanotify_last_pass_timestamp_seconds > 300
        labels:
          severity: critical
        annotations:
          summary: petanotify has not run for {{ $value | humanizeDuration }} on {{ $labels.instance }}
          description: "The cluster is not monitored. Look with: systemctl status petanotify.timer petanotify.service; journalctl -u 'petanotify*'"

      # The machine or its node exporter is down, or petanotify has never written metrics.
      - alert: PetanotifyMissing
        expr: absent(petanotify_last_pass_timestamp_seconds)
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: Prometheus has no metrics of petanotify
          description: "Check that its machine is up, that metrics.textfile is set, and that the node exporter reads that folder. Look with: petanotify config show"

      - alert: PetanotifyNoCompletePass
        expr: petanotify_last_pass_timestamp_seconds - petanotify_last_success_timestamp_seconds > 900
        labels:
          severity: warning
        annotations:
          summary: No run of petanotify has been complete for 15 minutes on {{ $labels.instance }}
          description: "A check cannot run, mails are still queued, or the state cannot be saved. Look with: journalctl -u 'petanotify*'"

      - alert: PetanotifyCheckUnknown
        expr: petanotify_check_state{state="unknown"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: petanotify cannot run the check {{ $labels.check }} on {{ $labels.instance }}
          description: "This check cannot raise alerts. Look with: petanotify status"

      - alert: PetanotifyQueueStuck
        expr: time() - petanotify_queue_oldest_timestamp_seconds > 900
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: A mail of petanotify has waited for {{ $value | humanizeDuration }} on {{ $labels.instance }}
          description: "Somebody has not been notified. Look with: petanotify queue list"

      - alert: PetanotifyMailsFailing
        expr: increase(petanotify_mails_failed_total[10m]) > 0 and increase(petanotify_mails_sent_total[10m]) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The mail server accepts no mail from petanotify on {{ $labels.instance }}
          description: "Look with: petanotify queue list; petanotify test-mail"

  - name: petanotify-cluster
    rules:
      - alert: ClusterNeedsSomebodyNow
        expr: petanotify_urgency{urgency="now"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The cluster of {{ $labels.instance }} needs somebody now
          description: "Clients or data are in danger. The first step: petanotify status"

      - alert: ClusterNeedsSomebodyToday
        expr: >-
          petanotify_urgency{urgency="today"} == 1
          and ignoring(urgency) sum without(check, status) (petanotify_problems{status="open"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The cluster of {{ $labels.instance }} needs somebody today
          description: "The first step: petanotify status"

      # With "unless", these rules also fire while petanotify_problems is missing.
      - alert: StorageFillingUp
        expr: >-
          petanotify_check_state{check="capacity",state="alert"} == 1
          unless ignoring(state, status) petanotify_problems{check="capacity",status="open"} == 0
        labels:
          severity: critical
        annotations:
          summary: The storage that {{ $labels.instance }} belongs to is too full
          description: "More is used than checks.capacity allows. Look with: ceph df detail; ceph osd df tree"

      - alert: OsdsDown
        expr: >-
          petanotify_osds_down > 0
          unless ignoring(check, status) petanotify_problems{check="osds",status="open"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} OSDs are not up in the cluster of {{ $labels.instance }}"
          description: "Look with: ceph osd tree down; ceph health detail"

      - alert: NodesDown
        expr: >-
          petanotify_nodes_down > 0
          unless ignoring(check, status) petanotify_problems{check="nodes",status="open"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} nodes are down in the cluster of {{ $labels.instance }}"
          description: "Look with: consul members; ceph osd tree down"

      # One alert for each OSD, node or pool, to route by their labels. The rules above are those that page.
      - alert: ProblemOpen
        expr: petanotify_problem{status="open",kind=~"osd|node|pool|quota|growth"} == 1
        for: 2m
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.kind }} problem: {{ or $labels.osd $labels.pool $labels.host }}"
          description: "Look on {{ $labels.instance }} with: petanotify status"

      # This alert continues for 10 minutes after an OSD is up again, because it may fail again.
      - alert: OsdsFlapping
        expr: >-
          max_over_time(petanotify_osds_flapping[10m]) > 0
          unless ignoring(check, status) max_over_time(petanotify_problems{check="osds",status="silenced"}[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} OSDs are flapping in the cluster of {{ $labels.instance }}"
          description: "Which ones: petanotify status. Look for the cause with: ceph health detail; journalctl -u 'ceph-osd@*'"

      - alert: NodesFlapping
        expr: >-
          max_over_time(petanotify_nodes_flapping[10m]) > 0
          unless ignoring(check, status) max_over_time(petanotify_problems{check="nodes",status="silenced"}[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} nodes are flapping in the cluster of {{ $labels.instance }}"
          description: "Which ones: petanotify status. Look for the cause with: consul members; journalctl -t consul"
