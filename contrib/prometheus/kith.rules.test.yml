# SPDX-License-Identifier: ISC
#
# promtool test rules kith.rules.test.yml: each alert is quiet at first, and then comes for whom it concerns.
rule_files: [kith.rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'up{job="kith",instance="a"}'
        values: '1 0x59'
      - series: 'up{job="kith",instance="b"}'
        values: '1x60'
    alert_rule_test:
      - {alertname: KithUnreachable, eval_time: 4m}
      - alertname: KithUnreachable
        eval_time: 7m
        exp_alerts:
          - exp_labels: {instance: a, job: kith}
            exp_annotations: {summary: "a does not answer Prometheus"}
  - interval: 1m
    input_series:
      - series: 'kith_node_info{instance="a",node="a",zone="",cluster="prod"}'
        values: '1x60'
      - series: 'kith_node_info{instance="b",node="b",zone="",cluster="prod"}'
        values: '1x60'
      - series: 'kith_members_absent{instance="a",reason="failed"}'
        values: '0 1x59'
      - series: 'kith_members_absent{instance="b",reason="failed"}'
        values: '0 2x59'
      - series: 'kith_members_absent{instance="b",reason="departed"}'
        values: '9x60'
    alert_rule_test:
      - {alertname: KithMemberFailed, eval_time: 15m}
      - alertname: KithMemberFailed
        eval_time: 17m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "2 members of prod have failed: kith status lists them"}
  # One host is shut down, and later the daemon of another one does not restart.
  - interval: 1m
    input_series:
      - series: 'kith_node_info{instance="a",node="a",zone="",cluster="prod"}'
        values: '1x140'
      - series: 'kith_members_offline{instance="a"}'
        values: '1x69 2x70'
      - series: 'kith_members_not_restarted{instance="a"}'
        values: '0x69 1x70'
    alert_rule_test:
      - {alertname: KithMemberNotRestarted, eval_time: 129m}
      - alertname: KithMemberNotRestarted
        eval_time: 131m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: info}
            exp_annotations: {summary: "1 members of prod announced a restart and are not back"}
  # Two clusters have a host a. A drained host stops, and later an undrained one.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x60'}
      - {series: 'kith_node_info{instance="a",cluster="lab"}', values: '1x60'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x60'}
      - {series: 'kith_members_not_restarted{instance="b"}', values: '1x29 2x30'}
      - {series: 'kith_members_absent{instance="a",reason="overdue"}', values: '0x29 1x30'}
      - {series: 'kith_members_absent{instance="b",reason="overdue"}', values: '0x29 1x30'}
    alert_rule_test:
      - {alertname: KithMemberOverdue, eval_time: 29m}
      - alertname: KithMemberOverdue
        eval_time: 46m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "1 undrained members of prod failed to restart"}
      - alertname: KithInstanceShared
        eval_time: 11m
        exp_alerts:
          - exp_labels: {instance: a}
            exp_annotations: {summary: "several hosts have the label instance=a: add __meta_kith_cluster to it"}
  # One member announces its stop, and later another one crashes.
  - interval: 1m
    input_series:
      - series: 'kith_node_info{instance="a",node="a",zone="",cluster="prod"}'
        values: '1x60'
      - series: 'kith_members_absent{instance="a",reason="failed"}'
        values: '0x29 1x30'
      - series: 'kith_members_absent{instance="a",reason="offline"}'
        values: '1x60'
    alert_rule_test:
      - {alertname: KithMemberFailed, eval_time: 29m}
      - alertname: KithMemberFailed
        eval_time: 46m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "1 members of prod have failed: kith status lists them"}
  - interval: 1m
    input_series:
      - series: 'kith_node_info{instance="a",node="a",zone="",cluster="prod"}'
        values: '1x60'
      - series: 'kith_node_info{instance="b",node="b",zone="",cluster="prod"}'
        values: '1x60'
      - series: 'kith_members_quarantined{instance="a"}'
        values: '0 0 0 1x57'
    alert_rule_test:
      - {alertname: KithMemberFlaps, eval_time: 2m}
      - alertname: KithMemberFlaps
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "1 members of prod are quarantined for flapping"}
  - interval: 1m
    input_series:
      - series: 'kith_isolated{instance="a"}'
        values: '0 1x59'
      - series: 'kith_isolated{instance="b"}'
        values: '0x60'
    alert_rule_test:
      - {alertname: KithIsolated, eval_time: 1m}
      - alertname: KithIsolated
        eval_time: 3m
        exp_alerts:
          - exp_labels: {instance: a}
            exp_annotations: {summary: "a has lost more than a third of the members: it may be cut off"}
  - interval: 1m
    input_series:
      - series: 'kith_node_info{instance="a",node="a",zone="",cluster="prod"}'
        values: '1x60'
      - series: 'kith_node_info{instance="b",node="b",zone="",cluster="prod"}'
        values: '1x60'
      - series: 'kith_view_digest{instance="a"}'
        values: '7x60'
      - series: 'kith_view_digest{instance="b"}'
        values: '7 8x59'
    alert_rule_test:
      - {alertname: KithViewsDiffer, eval_time: 10m}
      - alertname: KithViewsDiffer
        eval_time: 14m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "the hosts of prod disagree about members or services"}
  - interval: 1m
    input_series:
      - series: 'kith_health{instance="a"}'
        values: '3 4x59'
      - series: 'kith_health{instance="b"}'
        values: '3x60'
    alert_rule_test:
      - {alertname: KithUnhealthy, eval_time: 5m}
      - alertname: KithUnhealthy
        eval_time: 7m
        exp_alerts:
          - exp_labels: {instance: a}
            exp_annotations: {summary: "a misses deadlines: check its load and network"}
  - interval: 1m
    input_series:
      - series: 'kith_loop_lag_seconds_bucket{instance="a",le="0.05"}'
        values: '0+10x60'
      - series: 'kith_loop_lag_seconds_bucket{instance="a",le="0.1"}'
        values: '0+20x60'
      - series: 'kith_loop_lag_seconds_bucket{instance="a",le="+Inf"}'
        values: '0+20x60'
      - series: 'kith_loop_lag_seconds_bucket{instance="b",le="0.05"}'
        values: '0+20x60'
      - series: 'kith_loop_lag_seconds_bucket{instance="b",le="+Inf"}'
        values: '0+20x60'
    alert_rule_test:
      - {alertname: KithLoopLate, eval_time: 9m}
      - alertname: KithLoopLate
        eval_time: 13m
        exp_alerts:
          - exp_labels: {instance: a}
            exp_annotations: {summary: "kithd on a has event loop lag: check the CPU load"}
  - interval: 1m
    input_series:
      - series: 'kith_certificate_expiry_timestamp_seconds{instance="a"}'
        values: '1209900x60'
      - series: 'kith_certificate_expiry_timestamp_seconds{instance="b"}'
        values: '9999999x60'
      - series: 'kith_certificate_expiry_timestamp_seconds{instance="c"}'
        values: '604800x60'
      - series: 'kith_joined_by_ticket{instance="c"}'
        values: '1x60'
    alert_rule_test:
      - {alertname: KithCertificateEnds, eval_time: 5m}
      - alertname: KithCertificateEnds
        eval_time: 10m
        exp_alerts:
          - exp_labels: {instance: a}
            exp_annotations: {summary: "the certificate of a expires in 13d 23h 55m 0s"}
  - interval: 1m
    input_series:
      - series: 'kith_node_info{instance="a",cluster="prod"}'
        values: '1x200'
      - series: 'kith_next_expiry_timestamp_seconds{instance="a",kind="delegation"}'
        values: '1209900x200'
      - series: 'kith_next_expiry_timestamp_seconds{instance="a",kind="ticket"}'
        values: '600000x200'
      - series: 'kith_expiry_near{instance="a",kind="delegation"}'
        values: '0x5 1x194'
      - series: 'kith_expiry_near{instance="a",kind="ticket"}'
        values: '0x200'
      - series: 'kith_renewals_overdue{instance="a"}'
        values: '0 2x199'
      - series: 'kith_members_expired{instance="a"}'
        values: '0x9 1x190'
    alert_rule_test:
      - {alertname: KithExpiryNear, eval_time: 5m}
      - alertname: KithExpiryNear
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: prod, kind: delegation}
            exp_annotations: {summary: "a delegation in prod expires in 13d 23h 55m 0s: kith status names it"}
      - {alertname: KithRenewalOverdue, eval_time: 2h}
      - alertname: KithRenewalOverdue
        eval_time: 185m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "2 renewals in prod are overdue: check the renewers"}
      - {alertname: KithMemberExpired, eval_time: 5m}
      - alertname: KithMemberExpired
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "1 members of prod were dropped because their certificates expired"}
  - interval: 1m
    input_series:
      - series: 'kith_clock_apart_seconds{instance="a"}'
        values: '60 61x59'
      - series: 'kith_clock_apart_seconds{instance="b"}'
        values: '60x60'
    alert_rule_test:
      - {alertname: KithClockWrong, eval_time: 5m}
      - alertname: KithClockWrong
        eval_time: 7m
        exp_alerts:
          - exp_labels: {instance: a}
            exp_annotations: {summary: "the clock of a is 61 s from the cluster's median"}
  - interval: 1m
    input_series:
      - series: 'kith_drops_total{instance="a",reason="unknown_key"}'
        values: '0+1x60'
      - series: 'kith_drops_total{instance="a",reason="record_old"}'
        values: '0+9x60'
      - series: 'kith_problems{instance="a",code="unknown_key",severity="note"}'
        values: '1x60'
    alert_rule_test:
      - {alertname: KithStrangers, eval_time: 9m}
      - alertname: KithStrangers
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: a, reason: unknown_key}
            exp_annotations: {summary: "a receives packets with an unknown cluster key: kith status shows the sender"}
  - interval: 1m
    input_series:
      - series: 'kith_duplicate_identity_total{instance="a"}'
        values: '0x10 1x49'
    alert_rule_test:
      - {alertname: KithDuplicateIdentity, eval_time: 10m}
      - alertname: KithDuplicateIdentity
        eval_time: 12m
        exp_alerts:
          - exp_labels: {instance: a}
            exp_annotations: {summary: "two processes run under the identity of a"}
  - interval: 1m
    input_series:
      - series: 'kith_members_name_conflicts{instance="a"}'
        values: '1x5 0x4 1x49'
      - series: 'kith_node_info{instance="a",cluster="prod"}'
        values: '1x60'
    alert_rule_test:
      - {alertname: KithNameConflict, eval_time: 5m}
      - {alertname: KithNameConflict, eval_time: 20m}
      - alertname: KithNameConflict
        eval_time: 21m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "1 members of prod have another member's name: run kith status"}
  - interval: 1m
    input_series:
      - series: 'kith_host_reload_failed{instance="a"}'
        values: '0 0 1x58'
    alert_rule_test:
      - {alertname: KithReloadFailed, eval_time: 1m}
      - alertname: KithReloadFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {instance: a}
            exp_annotations: {summary: "a failed to reload and uses its previous configuration: run kithd --check"}
  - interval: 1m
    input_series:
      - series: 'kith_node_info{instance="a",node="a",zone="",cluster="prod"}'
        values: '1x60'
      - series: 'kith_node_info{instance="b",node="b",zone="",cluster="prod"}'
        values: '1x60'
      - series: 'kith_service_up{instance="a",service="web",id="web"}'
        values: '1 0x59'
      - series: 'kith_service_up{instance="b",service="web",id="web"}'
        values: '0x60'
      - series: 'kith_service_up{instance="b",service="db",id="db"}'
        values: '1x60'
    alert_rule_test:
      - {alertname: KithServiceDown, eval_time: 5m}
      - alertname: KithServiceDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: {cluster: prod, service: web}
            exp_annotations: {summary: "no instance of web in prod is usable"}
  - interval: 1m
    input_series:
      - series: 'kith_node_info{instance="a",cluster="prod"}'
        values: '1x60'
      - series: 'kith_members_absent{instance="a",reason="failed"}'
        values: '0x20 1x40'
      - series: 'kith_members_absent{instance="a",reason="replaced"}'
        values: '1x60'
      - series: 'kith_problems{instance="a",code="disk_failing",severity="fault"}'
        values: '1x60'
      - series: 'kith_problems{instance="a",code="member_failed",severity="fault"}'
        values: '1x60'
      - series: 'kith_problems{instance="a",code="member_replaced",severity="note"}'
        values: '1x60'
    alert_rule_test:
      - {alertname: KithMemberFailed, eval_time: 20m}
      - alertname: KithMemberFailed
        eval_time: 40m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "1 members of prod have failed: kith status lists them"}
      - {alertname: KithProblem, eval_time: 4m}
      - alertname: KithProblem
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: prod, code: disk_failing}
            exp_annotations: {summary: "1 hosts of prod report disk_failing: kith status --all names them"}
  # The cluster keeps growing, and b is always scraped one change later than a.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x60'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x60'}
      - {series: 'kith_view_digest{instance="a"}', values: '0+2x60'}
      - {series: 'kith_view_digest{instance="b"}', values: '1+2x60'}
      - {series: 'kith_services{instance="a",state="passing"}', values: '0+2x60'}
      - {series: 'kith_services{instance="b",state="passing"}', values: '1+2x60'}
    alert_rule_test:
      - {alertname: KithViewsDiffer, eval_time: 11m}
      - {alertname: KithViewsDiffer, eval_time: 30m}
  # One host misses all changes.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x60'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x60'}
      - {series: 'kith_view_digest{instance="a"}', values: '0+2x60'}
      - {series: 'kith_view_digest{instance="b"}', values: '0x60'}
    alert_rule_test:
      - alertname: KithViewsDiffer
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "the hosts of prod disagree about members or services"}
  # Both hosts keep changing, and one lacks an instance.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x60'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x60'}
      - {series: 'kith_view_digest{instance="a"}', values: '0+2x60'}
      - {series: 'kith_view_digest{instance="b"}', values: '1+2x60'}
      - {series: 'kith_services{instance="a",state="passing"}', values: '5x60'}
      - {series: 'kith_services{instance="b",state="passing"}', values: '4x60'}
    alert_rule_test:
      - alertname: KithViewsDiffer
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "the hosts of prod disagree about members or services"}
  # Occasional changes do not hide a lasting difference.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x60'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x60'}
      - {series: 'kith_view_digest{instance="a"}', values: '1x5 3x5 5x5'}
      - {series: 'kith_view_digest{instance="b"}', values: '2x5 4x5 6x5'}
    alert_rule_test:
      - alertname: KithViewsDiffer
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "the hosts of prod disagree about members or services"}
  # A long ticket has ten days left. A short certificate and a short delegation are still fresh.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x60'}
      - {series: 'kith_next_expiry_timestamp_seconds{instance="a",kind="ticket"}', values: '864000x60'}
      - series: 'kith_next_expiry_timestamp_seconds{instance="a",kind="certificate"}'
        values: '864000x60'
      - series: 'kith_next_expiry_timestamp_seconds{instance="a",kind="delegation"}'
        values: '864000x60'
      - {series: 'kith_expiry_near{instance="a",kind="ticket"}', values: '1x60'}
      - {series: 'kith_expiry_near{instance="a",kind="certificate"}', values: '0x60'}
      - {series: 'kith_expiry_near{instance="a",kind="delegation"}', values: '0x60'}
      - {series: 'kith_certificate_expiry_timestamp_seconds{instance="a"}', values: '864000x60'}
    alert_rule_test:
      - {alertname: KithCertificateEnds, eval_time: 5m}
      - alertname: KithExpiryNear
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: prod, kind: ticket}
            exp_annotations: {summary: "a ticket in prod expires in 9d 23h 55m 0s: kith status names it"}
  # The status reports the end of a certificate too.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x60'}
      - series: 'kith_problems{instance="a",code="certificate_expires",severity="fault"}'
        values: '1x60'
    alert_rule_test:
      - alertname: KithProblem
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: prod, code: certificate_expires}
            exp_annotations: {summary: "1 hosts of prod report certificate_expires: kith status --all names them"}
  # A former primary returns, and stays.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x60'}
      - {series: 'kith_problems{instance="a",code="role_superseded",severity="fault"}', values: '1x60'}
    alert_rule_test:
      - {alertname: KithStalePrimary, eval_time: 1m}
      - {alertname: KithProblem, eval_time: 6m}
      - alertname: KithStalePrimary
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: prod}
            exp_annotations: {summary: "a former primary still runs in prod: kith status names it and the cure"}
  # Two hubs reach each other only through a laptop, so no member fails.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x60'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x60'}
      - {series: 'kith_problems{instance="a",code="hub_cut_off",severity="fault"}', values: '1x60'}
      - {series: 'kith_problems{instance="b",code="hub_cut_off",severity="fault"}', values: '1x60'}
    alert_rule_test:
      - alertname: KithProblem
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: prod, code: hub_cut_off}
            exp_annotations: {summary: "2 hosts of prod report hub_cut_off: kith status --all names them"}
  # The last instance of web exits, db moves to another host, and a short job ends.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x130'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x130'}
      - {series: 'kith_service_up{instance="a",service="web"}', values: '1x9 stale _x109 1x9'}
      - {series: 'kith_service_up{instance="a",service="db"}', values: '1x9 stale'}
      - {series: 'kith_service_up{instance="b",service="db"}', values: '_x12 1x130'}
      - {series: 'kith_service_up{instance="a",service="job"}', values: '1 1 stale'}
    alert_rule_test:
      - {alertname: KithServiceDown, eval_time: 14m}
      - alertname: KithServiceDown
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: prod, service: web}
            exp_annotations: {summary: "no instance of web in prod is usable"}
      - alertname: KithServiceDown
        eval_time: 110m
        exp_alerts:
          - exp_labels: {cluster: prod, service: web}
            exp_annotations: {summary: "no instance of web in prod is usable"}
      - {alertname: KithServiceDown, eval_time: 125m}
  # Host a gets one burst, b meets new hosts with the former key, and c a stranger.
  # The note of c pauses when a member at the stranger's address restarts.
  - interval: 1m
    input_series:
      - {series: 'kith_drops_total{instance="a",reason="unknown_key"}', values: '0 1 2 3x57'}
      - {series: 'kith_drops_total{instance="b",reason="unknown_key"}', values: '0+1x60'}
      - {series: 'kith_drops_total{instance="c",reason="unknown_key"}', values: '0+1x60'}
      - {series: 'kith_problems{instance="a",code="unknown_key",severity="note"}', values: '1x13'}
      - {series: 'kith_problems{instance="c",code="unknown_key",severity="note"}', values: '1x5 stale 1x6'}
    alert_rule_test:
      - alertname: KithStrangers
        eval_time: 11m
        exp_alerts:
          - exp_labels: {instance: c, reason: unknown_key}
            exp_annotations: {summary: "c receives packets with an unknown cluster key: kith status shows the sender"}
  # The copy was running before the first scrape.
  - interval: 1m
    input_series:
      - {series: 'kith_duplicate_identity_total{instance="a"}', values: '1x60'}
      - {series: 'kith_problems{instance="a",code="duplicate_identity",severity="fault"}', values: '1x60'}
    alert_rule_test:
      - alertname: KithDuplicateIdentity
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: a}
            exp_annotations: {summary: "two processes run under the identity of a"}
  # Discovery returns no target.
  - interval: 1m
    input_series:
      - {series: 'up{job="other"}', values: '1x60'}
    alert_rule_test:
      - {alertname: KithUnreachable, eval_time: 4m}
      - alertname: KithUnreachable
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: kith}
            exp_annotations: {summary: "Prometheus finds no kithd: check the discovery url and http.monitor"}
  # Two hubs see a drained till, and later a critical printer, in their branches.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x30'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x30'}
      - {series: 'kith_branch_instances{instance="a",service="till",state="drained"}', values: '1x30'}
      - {series: 'kith_branch_instances{instance="a",service="printer",state="critical"}', values: '_x10 2x20'}
      - {series: 'kith_branch_instances{instance="b",service="printer",state="critical"}', values: '_x10 2x20'}
    alert_rule_test:
      - {alertname: KithBranchCheckFailing, eval_time: 14m}
      - alertname: KithBranchCheckFailing
        eval_time: 17m
        exp_alerts:
          - exp_labels: {cluster: prod, service: printer}
            exp_annotations:
              summary: >-
                2 instances of printer in branches of prod are critical:
                on a hub, kith services --all health=critical names them
  # Both hubs report a crash that is mended within minutes, and a later one that lasts.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x30'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x30'}
      - {series: 'kith_branch_crashes{instance="a",service="till"}', values: '1x3 stale _x5 1x20'}
      - {series: 'kith_branch_crashes{instance="b",service="till"}', values: '1x3 stale _x5 1x20'}
    alert_rule_test:
      - {alertname: KithBranchProgramCrashed, eval_time: 3m}
      - {alertname: KithBranchProgramCrashed, eval_time: 14m}
      - alertname: KithBranchProgramCrashed
        eval_time: 17m
        exp_alerts:
          - exp_labels: {cluster: prod, service: till}
            exp_annotations:
              summary: "till has crashed on 1 hosts in branches of prod: kith members tag:kith-crashed names them"
  # Two promotions, with a gap at minute 6 and an overlap at minute 12. There are two standbys throughout.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x40'}
      - {series: 'kith_service_up{instance="a",service="pg",id="pg"}', values: '1x40'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x40'}
      - {series: 'kith_service_up{instance="b",service="pg",id="pg"}', values: '1x40'}
      - {series: 'kith_node_info{instance="c",cluster="prod"}', values: '1x40'}
      - {series: 'kith_service_up{instance="c",service="pg",id="pg"}', values: '1x40'}
      - {series: 'kith_service_tagged{instance="a",service="pg",id="pg",tag="primary"}', values: '1x5 0x5 1x28'}
      - {series: 'kith_service_tagged{instance="b",service="pg",id="pg",tag="primary"}', values: '0x7 1x4 0x27'}
      - {series: 'kith_service_tagged{instance="b",service="pg",id="pg",tag="standby"}', values: '1x40'}
      - {series: 'kith_service_tagged{instance="c",service="pg",id="pg",tag="standby"}', values: '1x40'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname=~"KithTag.*",alertstate="firing"}[1h])', eval_time: 40m}
      - expr: 'count(count_over_time(ALERTS{alertname=~"KithTag.*",alertstate="pending"}[1h]))'
        eval_time: 40m
        exp_samples: [{labels: '{}', value: 2}]
  # The primary's host dies, a standby is promoted at minute 16, and the old primary returns at minute 26.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x40'}
      - {series: 'kith_service_up{instance="a",service="pg",id="pg"}', values: '1x40'}
      - {series: 'kith_node_info{instance="b",cluster="prod"}', values: '1x40'}
      - {series: 'kith_service_up{instance="b",service="pg",id="pg"}', values: '1x40'}
      - {series: 'kith_service_tagged{instance="a",service="pg",id="pg",tag="primary"}', values: '1x5 stale _x19 1x14'}
      - {series: 'kith_service_tagged{instance="b",service="pg",id="pg",tag="primary"}', values: '0x15 1x24'}
    alert_rule_test:
      - {alertname: KithTagMissing, eval_time: 10m}
      - alertname: KithTagMissing
        eval_time: 12m
        exp_alerts:
          - exp_labels: {cluster: prod, service: pg, tag: primary}
            exp_annotations: {summary: "no usable instance of pg in prod has the tag primary"}
      - {alertname: KithTagMissing, eval_time: 18m}
      - {alertname: KithTagShared, eval_time: 27m}
      - alertname: KithTagShared
        eval_time: 30m
        exp_alerts:
          - exp_labels: {cluster: prod, service: pg, tag: primary}
            exp_annotations: {summary: "2 instances of pg in prod have the tag primary"}
  # The primary is drained at minute 6, and keeps its tag.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x20'}
      - {series: 'kith_service_up{instance="a",service="pg",id="pg"}', values: '1x5 0x14'}
      - {series: 'kith_service_up{instance="a",service="pg",id="copy"}', values: '1x20'}
      - {series: 'kith_service_tagged{instance="a",service="pg",id="pg",tag="primary"}', values: '1x20'}
      - {series: 'kith_service_tagged{instance="a",service="pg",id="copy",tag="primary"}', values: '0x20'}
    alert_rule_test:
      - {alertname: KithTagMissing, eval_time: 10m}
      - alertname: KithTagMissing
        eval_time: 12m
        exp_alerts:
          - exp_labels: {cluster: prod, service: pg, tag: primary}
            exp_annotations: {summary: "no usable instance of pg in prod has the tag primary"}
  # A service that is down raises no second alert for its tag.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="a",cluster="prod"}', values: '1x40'}
      - {series: 'kith_service_up{instance="a",service="pg",id="pg"}', values: '0x40'}
      - {series: 'kith_service_tagged{instance="a",service="pg",id="pg",tag="primary"}', values: '0x40'}
    alert_rule_test:
      - {alertname: KithTagMissing, eval_time: 20m}
  # A laptop and a server each run a service of their own, and then vanish.
  - interval: 1m
    input_series:
      - {series: 'kith_node_info{instance="ann",cluster="prod"}', values: '1x10 stale'}
      - {series: 'kith_may_sleep{instance="ann"}', values: '1x10 stale'}
      - {series: 'kith_service_up{instance="ann",service="preview",id="preview"}', values: '1x10 stale'}
      - {series: 'kith_node_info{instance="db",cluster="prod"}', values: '1x10 stale'}
      - {series: 'kith_may_sleep{instance="db"}', values: '0x10 stale'}
      - {series: 'kith_service_up{instance="db",service="db",id="db"}', values: '1x10 stale'}
    alert_rule_test:
      - alertname: KithServiceDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: {cluster: prod, service: db}
            exp_annotations: {summary: "no instance of db in prod is usable"}
