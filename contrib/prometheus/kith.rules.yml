# SPDX-License-Identifier: ISC
#
# Alerts for clusters of kith; kith-metrics(7) says what each means and what helps. The name of the cluster
# comes from kith_node_info, so that one Prometheus watches several. Scrape with job_name: kith.
groups:
  - name: kith
    rules:
      # Two hosts with one instance label mix their series, and would make each join below fail.
      - record: instance:kith_node_info:unique
        expr: kith_node_info unless on (instance) count by (instance) (kith_node_info) > 1

      - alert: KithInstanceShared
        expr: count by (instance) (kith_node_info) > 1
        for: 10m
        annotations:
          summary: "several hosts have the label instance={{ $labels.instance }}: add __meta_kith_cluster to it"

      - alert: KithUnreachable
        expr: up{job="kith"} == 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus"

      - alert: KithProblem
        # The excluded codes have alerts of their own.
        expr: >
          count by (cluster, code) (
            kith_problems{severity="fault",
              code!~"members?_failed|member_(overdue|quarantined|expired)|isolated|self_unhealthy|names_shared",
              code!~"certificate_expires|renewal_overdue|clock_differs|duplicate_identity|reload_failed"}
            * on (instance) group_left (cluster) instance:kith_node_info:unique)
        for: 5m
        annotations:
          summary: "{{ $value }} hosts of {{ $labels.cluster }} report {{ $labels.code }}: kith status --all names them"

      - alert: KithMemberFailed
        # This equals kith_members_absent{reason="failed"}, in terms that each older kithd has too.
        expr: >
          max by (cluster) (
            (kith_members{state="failed"} - on (instance) kith_members_offline - on (instance) kith_members_replaced
             or on (instance) kith_members{state="failed"} - on (instance) kith_members_offline
             or on (instance) kith_members{state="failed"})
            * on (instance) group_left (cluster) instance:kith_node_info:unique) > 0
        for: 15m
        annotations:
          summary: "{{ $value }} members of {{ $labels.cluster }} have failed: kith status lists them"

      - alert: KithMemberOverdue
        expr: >
          max by (cluster) (kith_members_absent{reason="overdue"}
            * on (instance) group_left (cluster) instance:kith_node_info:unique) > 0
        for: 15m
        annotations:
          summary: "{{ $value }} undrained members of {{ $labels.cluster }} failed to restart"

      - alert: KithMemberNotRestarted
        expr: >
          max by (cluster) (kith_members_not_restarted
            * on (instance) group_left (cluster) instance:kith_node_info:unique) > 0
        for: 1h
        labels:
          severity: info
        annotations:
          summary: "{{ $value }} members of {{ $labels.cluster }} announced a restart and are not back"

      - alert: KithMemberFlaps
        expr: >
          max by (cluster) (kith_members_quarantined
            * on (instance) group_left (cluster) instance:kith_node_info:unique) > 0
        annotations:
          summary: "{{ $value }} members of {{ $labels.cluster }} are quarantined for flapping"

      - alert: KithIsolated
        expr: kith_isolated == 1
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} has lost more than a third of the members: it may be cut off"

      - alert: KithViewsDiffer
        expr: >
          max by (cluster) (kith_view_digest * on (instance) group_left (cluster) instance:kith_node_info:unique)
          != min by (cluster) (kith_view_digest * on (instance) group_left (cluster) instance:kith_node_info:unique)
        for: 10m
        annotations:
          summary: "the hosts of {{ $labels.cluster }} disagree about members or services"

      - alert: KithUnhealthy
        expr: kith_health >= 4
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} misses deadlines: check its load and network"

      - alert: KithLoopLate
        expr: histogram_quantile(0.99, rate(kith_loop_lag_seconds_bucket[5m])) > 0.05
        for: 10m
        annotations:
          summary: "kithd on {{ $labels.instance }} has event loop lag: check the CPU load"

      - alert: KithCertificateEnds
        # KithExpiryNear reports a ticket once for all its hosts, and KithRenewalOverdue a pool.
        expr: kith_certificate_expiry_timestamp_seconds - time() < 14 * 86400 unless kith_joined_by_ticket == 1
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"

      - alert: KithExpiryNear
        expr: >
          min by (cluster, kind) (
            (kith_next_expiry_timestamp_seconds{kind!="ticket"} - time() < 14 * 86400
             or kith_next_expiry_timestamp_seconds{kind="ticket"} - time() < 86400)
            * on (instance) group_left (cluster) instance:kith_node_info:unique)
        annotations:
          summary: "a {{ $labels.kind }} in {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}: kith status names it"

      - alert: KithRenewalOverdue
        expr: >
          max by (cluster) (kith_renewals_overdue
            * on (instance) group_left (cluster) instance:kith_node_info:unique) > 0
        for: 3h
        annotations:
          summary: "{{ $value }} renewals in {{ $labels.cluster }} are overdue: check the renewers"

      - alert: KithMemberExpired
        expr: >
          max by (cluster) (kith_members_expired
            * on (instance) group_left (cluster) instance:kith_node_info:unique) > 0
        annotations:
          summary: "{{ $value }} members of {{ $labels.cluster }} were dropped because their certificates expired"

      - alert: KithClockWrong
        expr: kith_clock_apart_seconds > 60
        for: 5m
        annotations:
          summary: "the clock of {{ $labels.instance }} is {{ $value }} s from the cluster's median"

      - alert: KithStrangers
        expr: rate(kith_drops_total{reason="unknown_key"}[10m]) > 0
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} receives packets with an unknown cluster key: kith status shows the sender"

      - alert: KithDuplicateIdentity
        expr: increase(kith_duplicate_identity_total[10m]) > 0
        annotations:
          summary: "two processes run under the identity of {{ $labels.instance }}"

      - alert: KithNameConflict
        expr: >
          max by (cluster) (kith_members_name_conflicts
            * on (instance) group_left (cluster) instance:kith_node_info:unique) > 0
        for: 10m
        annotations:
          summary: "{{ $value }} members of {{ $labels.cluster }} have another member's name: run kith status"

      - alert: KithReloadFailed
        expr: kith_host_reload_failed == 1
        annotations:
          summary: "{{ $labels.instance }} failed to reload and uses its previous configuration: run kithd --check"

      - alert: KithServiceDown
        expr: >
          sum by (cluster, service) (kith_service_up
            * on (instance) group_left (cluster) instance:kith_node_info:unique) == 0
        for: 5m
        annotations:
          summary: "no instance of {{ $labels.service }} in {{ $labels.cluster }} is usable"
