# promtool test rules petanotify.rules.test.yml
#
# The test clock starts at 0, with one sample per minute. "0+60x30" is a timestamp that advances,
# and "0x30" is one that stays constant.

rule_files:
  - petanotify.rules.yml

evaluation_interval: 1m

tests:
  - name: all is well
    interval: 1m
    input_series:
      - series: petanotify_last_pass_timestamp_seconds{instance="node1"}
        values: 0+60x60
      - series: petanotify_last_success_timestamp_seconds{instance="node1"}
        values: 0+60x60
      - series: petanotify_check_state{instance="node1",check="osds",state="unknown"}
        values: 0x60
      - series: petanotify_check_state{instance="node1",check="capacity",state="alert"}
        values: 0x60
      - series: petanotify_osds_down{instance="node1"}
        values: 0x60
      - series: petanotify_nodes_down{instance="node1"}
        values: 0x60
      - series: petanotify_osds_flapping{instance="node1"}
        values: 0x60
      - series: petanotify_nodes_flapping{instance="node1"}
        values: 0x60
      - series: petanotify_mails_sent_total{instance="node1"}
        values: 0+1x60
      - series: petanotify_mails_failed_total{instance="node1"}
        values: 5x60
    promql_expr_test:
      - expr: count(ALERTS) or vector(0)
        eval_time: 60m
        exp_samples:
          - value: 0

  - name: the timer has stopped after ten minutes
    interval: 1m
    input_series:
      - series: petanotify_last_pass_timestamp_seconds{instance="node1"}
        values: 0+60x10 600x20
    alert_rule_test:
      - alertname: PetanotifyPassOverdue
        eval_time: 15m
        exp_alerts: []
      - alertname: PetanotifyPassOverdue
        eval_time: 16m
        exp_alerts:
          - exp_labels:
              severity: critical
              instance: node1
            exp_annotations:
              summary: petanotify has not run for 6m 0s on node1
              description: "The cluster is not monitored. Look with: systemctl status petanotify.timer petanotify.service; journalctl -u 'petanotify*'"

  - name: the machine has vanished
    interval: 1m
    input_series:
      - series: petanotify_last_pass_timestamp_seconds{instance="node1"}
        values: 0+60x10 stale
    alert_rule_test:
      - alertname: PetanotifyMissing
        eval_time: 25m
        exp_alerts: []
      - alertname: PetanotifyMissing
        eval_time: 26m
        exp_alerts:
          - exp_labels:
              severity: critical
            exp_annotations:
              summary: Prometheus has no metrics of petanotify
              description: "Check that its machine is up, that metrics.textfile is set, and that the node exporter reads that folder. Look with: petanotify config show"

  - name: passes are made, and none is complete any more
    interval: 1m
    input_series:
      - series: petanotify_last_pass_timestamp_seconds{instance="node1"}
        values: 0+60x60
      - series: petanotify_last_success_timestamp_seconds{instance="node1"}
        values: 0+60x10 600x50
      - series: petanotify_last_pass_timestamp_seconds{instance="node2"}
        values: 1795402440+60x60
      - series: petanotify_last_success_timestamp_seconds{instance="node2"}
        values: 0x60
    alert_rule_test:
      - alertname: PetanotifyNoCompletePass
        eval_time: 25m
        exp_alerts:
          - exp_labels:
              severity: warning
              instance: node2
            exp_annotations:
              summary: No run of petanotify has been complete for 15 minutes on node2
              description: "A check cannot run, mails are still queued, or the state cannot be saved. Look with: journalctl -u 'petanotify*'"
      - alertname: PetanotifyNoCompletePass
        eval_time: 26m
        exp_alerts:
          - exp_labels:
              severity: warning
              instance: node1
            exp_annotations:
              summary: No run of petanotify has been complete for 15 minutes on node1
              description: "A check cannot run, mails are still queued, or the state cannot be saved. Look with: journalctl -u 'petanotify*'"
          - exp_labels:
              severity: warning
              instance: node2
            exp_annotations:
              summary: No run of petanotify has been complete for 15 minutes on node2
              description: "A check cannot run, mails are still queued, or the state cannot be saved. Look with: journalctl -u 'petanotify*'"

  - name: a check is blind from minute 3 on, another for a moment
    interval: 1m
    input_series:
      - series: petanotify_check_state{instance="node1",check="osds",state="unknown"}
        values: 0 0 0 1x30
      - series: petanotify_check_state{instance="node1",check="nodes",state="unknown"}
        values: 0 0 0 1 1 0x30
    alert_rule_test:
      - alertname: PetanotifyCheckUnknown
        eval_time: 7m
        exp_alerts: []
      - alertname: PetanotifyCheckUnknown
        eval_time: 8m
        exp_alerts:
          - exp_labels:
              severity: critical
              instance: node1
              check: osds
              state: unknown
            exp_annotations:
              summary: petanotify cannot run the check osds on node1
              description: "This check cannot raise alerts. Look with: petanotify status"

  - name: a mail has waited since minute 5, and is delivered at last
    interval: 1m
    input_series:
      - series: petanotify_queue_oldest_timestamp_seconds{instance="node1"}
        values: _ _ _ _ _ 300x20 stale
    alert_rule_test:
      - alertname: PetanotifyQueueStuck
        eval_time: 22m
        exp_alerts: []
      - alertname: PetanotifyQueueStuck
        eval_time: 23m
        exp_alerts:
          - exp_labels:
              severity: critical
              instance: node1
            exp_annotations:
              summary: A mail of petanotify has waited for 18m 0s on node1
              description: "Somebody has not been notified. Look with: petanotify queue list"
      - alertname: PetanotifyQueueStuck
        eval_time: 27m
        exp_alerts: []

  - name: attempts fail; on node2 other mails are sent all the same; on node3 one failed, once
    interval: 1m
    input_series:
      - series: petanotify_mails_failed_total{instance="node1"}
        values: 0+1x40
      - series: petanotify_mails_sent_total{instance="node1"}
        values: 7x40
      - series: petanotify_mails_failed_total{instance="node2"}
        values: 0+1x40
      - series: petanotify_mails_sent_total{instance="node2"}
        values: 0+1x40
      - series: petanotify_mails_failed_total{instance="node3"}
        values: 0 0 1x40
      - series: petanotify_mails_sent_total{instance="node3"}
        values: 0 0 0 1x40
    alert_rule_test:
      - alertname: PetanotifyMailsFailing
        eval_time: 4m
        exp_alerts: []
      - alertname: PetanotifyMailsFailing
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              severity: warning
              instance: node1
            exp_annotations:
              summary: The mail server accepts no mail from petanotify on node1
              description: "Look with: petanotify queue list; petanotify test-mail"

  - name: the cluster
    interval: 1m
    input_series:
      - series: petanotify_check_state{instance="node1",check="capacity",state="alert"}
        values: 0 1x20
      - series: petanotify_check_state{instance="node1",check="osds",state="alert"}
        values: 0 1x20
      - series: petanotify_osds_down{instance="node1"}
        values: 0 3x20
      - series: petanotify_nodes_down{instance="node1"}
        values: 0 1 0 2x20
      - series: petanotify_osds_flapping{instance="node1"}
        values: 0 0 1x2 0x20
      - series: petanotify_nodes_flapping{instance="node1"}
        values: 0 2x20
    alert_rule_test:
      - alertname: StorageFillingUp
        eval_time: 0m
        exp_alerts: []
      - alertname: StorageFillingUp
        eval_time: 1m
        exp_alerts:
          - exp_labels:
              severity: critical
              instance: node1
              check: capacity
              state: alert
            exp_annotations:
              summary: The storage that node1 belongs to is too full
              description: "More is used than checks.capacity allows. Look with: ceph df detail; ceph osd df tree"
      - alertname: OsdsDown
        eval_time: 2m
        exp_alerts: []
      - alertname: OsdsDown
        eval_time: 3m
        exp_alerts:
          - exp_labels:
              severity: critical
              instance: node1
            exp_annotations:
              summary: 3 OSDs are not up in the cluster of node1
              description: "Look with: ceph osd tree down; ceph health detail"
      - alertname: NodesDown
        eval_time: 3m
        exp_alerts: []
      - alertname: NodesDown
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              severity: critical
              instance: node1
            exp_annotations:
              summary: 2 nodes are down in the cluster of node1
              description: "Look with: consul members; ceph osd tree down"
      - alertname: OsdsFlapping
        eval_time: 1m
        exp_alerts: []
      - alertname: OsdsFlapping
        eval_time: 2m
        exp_alerts:
          - exp_labels:
              severity: warning
              instance: node1
            exp_annotations:
              summary: 1 OSDs are flapping in the cluster of node1
              description: "Which ones: petanotify status. Look for the cause with: ceph health detail; journalctl -u 'ceph-osd@*'"
      - alertname: OsdsFlapping
        eval_time: 16m
        exp_alerts: []
      - alertname: NodesFlapping
        eval_time: 0m
        exp_alerts: []
      - alertname: NodesFlapping
        eval_time: 1m
        exp_alerts:
          - exp_labels:
              severity: warning
              instance: node1
            exp_annotations:
              summary: 2 nodes are flapping in the cluster of node1
              description: "Which ones: petanotify status. Look for the cause with: consul members; journalctl -t consul"

  - name: a silenced reboot fires nothing, until another OSD fails and blocks clients
    interval: 1m
    input_series:
      - series: petanotify_osds_down{instance="node1",cluster="prod"}
        values: 0 3x19 4x30
      - series: petanotify_nodes_down{instance="node1",cluster="prod"}
        values: 0 1x50
      - series: petanotify_osds_flapping{instance="node1",cluster="prod"}
        values: 0 1x49
      - series: petanotify_silences{instance="node1",cluster="prod"}
        values: 1x50
      - series: petanotify_problems{instance="node1",cluster="prod",check="osds",status="silenced"}
        values: 0 3x50
      - series: petanotify_problems{instance="node1",cluster="prod",check="osds",status="open"}
        values: 0x20 1x30
      - series: petanotify_problems{instance="node1",cluster="prod",check="nodes",status="silenced"}
        values: 0 1x50
      - series: petanotify_problems{instance="node1",cluster="prod",check="nodes",status="open"}
        values: 0x51
      - series: petanotify_urgency{instance="node1",cluster="prod",urgency="today"}
        values: 0 1x19 0x5 1x24
      - series: petanotify_urgency{instance="node1",cluster="prod",urgency="now"}
        values: 0x20 1x5 0x24
    alert_rule_test:
      - alertname: OsdsDown
        eval_time: 20m
        exp_alerts: []
      - alertname: NodesDown
        eval_time: 20m
        exp_alerts: []
      - alertname: OsdsFlapping
        eval_time: 20m
        exp_alerts: []
      - alertname: ClusterNeedsSomebodyToday
        eval_time: 20m
        exp_alerts: []
      - alertname: ClusterNeedsSomebodyNow
        eval_time: 20m
        exp_alerts: []
      - alertname: NodesDown
        eval_time: 24m
        exp_alerts: []
      - alertname: OsdsDown
        eval_time: 24m
        exp_alerts:
          - exp_labels:
              severity: critical
              instance: node1
              cluster: prod
            exp_annotations:
              summary: 4 OSDs are not up in the cluster of node1
              description: "Look with: ceph osd tree down; ceph health detail"
      - alertname: ClusterNeedsSomebodyNow
        eval_time: 24m
        exp_alerts:
          - exp_labels:
              severity: critical
              instance: node1
              cluster: prod
              urgency: now
            exp_annotations:
              summary: The cluster of node1 needs somebody now
              description: "Clients or data are in danger. The first step: petanotify status"
      - alertname: ClusterNeedsSomebodyToday
        eval_time: 40m
        exp_alerts:
          - exp_labels:
              severity: warning
              instance: node1
              cluster: prod
              urgency: today
            exp_annotations:
              summary: The cluster of node1 needs somebody today
              description: "The first step: petanotify status"

  - name: each open problem has its labels
    interval: 1m
    input_series:
      - series: petanotify_problem{instance="node1",kind="osd",osd="osd.4",host="node2",status="open"}
        values: 1x5
      - series: petanotify_problem{instance="node1",kind="quota",pool="backup",status="silenced"}
        values: 1x5
    alert_rule_test:
      - alertname: ProblemOpen
        eval_time: 2m
        exp_alerts:
          - exp_labels:
              severity: info
              instance: node1
              kind: osd
              osd: osd.4
              host: node2
              status: open
            exp_annotations:
              summary: "osd problem: osd.4"
              description: "Look on node1 with: petanotify status"
