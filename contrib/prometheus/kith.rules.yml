# SPDX-License-Identifier: ISC
#
# Alerts for clusters of kith; see kith-metrics(7), and the summary of each alert. The name of the cluster
# comes from kith_node_info, so that one Prometheus watches several. Scrape with job_name: kith.
# The rules avoid last_over_time(), because Debian 11's Prometheus 2.24 would refuse the whole file.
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
        expr: up{job="kith"} == 0 or (absent(up{job="kith"}) unless on () kith_node_info)
        for: 5m
        annotations:
          summary: >-
            {{ with $labels.instance }}{{ . }} does not answer Prometheus
            {{- else }}Prometheus finds no kithd: check the discovery url and http.monitor{{ end }}

      - alert: KithProblem
        # The excluded codes have alerts of their own.
        expr: >
          count by (cluster, code) (
            kith_problems{severity="fault",
              code!~"members?_failed|member_(overdue|quarantined|expired)|isolated|self_unhealthy|names_shared",
              code!~"renewal_overdue|clock_differs|duplicate_identity|reload_failed|role_superseded"}
            * on (instance) group_left (cluster) instance:kith_node_info:unique)
        for: 5m
        annotations:
          summary: "{{ $value }} hosts of {{ $labels.cluster }} report {{ $labels.code }}: kith status --all names them"

      - alert: KithMemberFailed
        expr: >
          max by (cluster) (kith_members_absent{reason="failed"}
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

      # Hosts are scraped at different moments, so digests compare only in the middle of a time in which
      # some host saw no change. At other times this series is absent.
      - record: cluster:kith_view_digest:differs
        expr: >
          max by (cluster) (kith_view_digest offset 90s
            * on (instance) group_left (cluster) instance:kith_node_info:unique)
          != bool min by (cluster) (kith_view_digest offset 90s
            * on (instance) group_left (cluster) instance:kith_node_info:unique)
          and on (cluster) (instance:kith_node_info:unique
            and on (instance) (changes(kith_view_digest[4m]) == 0 and kith_view_digest offset 4m))

      - record: instance:kith_services:present
        expr: >
          sum by (cluster, instance) (kith_services{state!="absent"}
            * on (instance) group_left (cluster) instance:kith_node_info:unique)

      - alert: KithViewsDiffer
        # The second part serves a cluster that never rests: one host always lists more instances than another.
        expr: >
          (cluster:kith_view_digest:differs or min_over_time(cluster:kith_view_digest:differs[5m])) == 1
          or max by (cluster) (min_over_time(instance:kith_services:present[2m]) and instance:kith_services:present)
           > min by (cluster) (max_over_time(instance:kith_services:present[2m]) and instance:kith_services:present)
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
        expr: >
          kith_certificate_expiry_timestamp_seconds - time() < 14 * 86400
          unless kith_joined_by_ticket == 1
          unless on (instance) kith_expiry_near{kind="certificate"} == 0
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"

      - alert: KithExpiryNear
        expr: >
          min by (cluster, kind) ((kith_next_expiry_timestamp_seconds - time() and kith_expiry_near == 1)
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
        # The range is shorter than the wait, so that one burst raises no alert. The counter includes hosts
        # that return with the former key, and the status does not.
        expr: >
          rate(kith_drops_total{reason="unknown_key"}[4m]) > 0
          and on (instance) max_over_time(kith_problems{code="unknown_key"}[4m])
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} receives packets with an unknown cluster key: kith status shows the sender"

      - alert: KithDuplicateIdentity
        # The counter may rise before the first scrape, and may rest while the problem lasts.
        expr: >
          increase(kith_duplicate_identity_total[10m]) > 0
          or sum without (code, severity) (kith_problems{code="duplicate_identity", severity="fault"})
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

      # Prometheus cannot scrape the branches of a partial mesh, so the hubs report their checks.
      - alert: KithBranchCheckFailing
        expr: >
          max by (cluster, service) (kith_branch_instances{state="critical"}
            * on (instance) group_left (cluster) instance:kith_node_info:unique) > 0
        for: 5m
        annotations:
          summary: >-
            {{ $value }} instances of {{ $labels.service }} in branches of {{ $labels.cluster }} are critical:
            on a hub, kith services --all health=critical names them

      - alert: KithBranchProgramCrashed
        expr: >
          max by (cluster, service) (kith_branch_crashes
            * on (instance) group_left (cluster) instance:kith_node_info:unique) > 0
        for: 5m
        annotations:
          summary: >-
            {{ $labels.service }} has crashed on {{ $value }} hosts in branches of {{ $labels.cluster }}:
            kith members tag:kith-crashed names them

      - record: service:kith_service_up:sum
        expr: >
          sum by (cluster, service) (kith_service_up
            * on (instance) group_left (cluster) instance:kith_node_info:unique)

      # A job that ends within five minutes is not missed, and neither is a service that only laptops run.
      - record: service:kith_service_up:established
        expr: >
          count_over_time(service:kith_service_up:sum[5m:30s]) >= 10
          and on (cluster, service) ((kith_service_up unless on (instance) kith_may_sleep == 1)
            * on (instance) group_left (cluster) instance:kith_node_info:unique)

      - alert: KithServiceDown
        # A deregistered instance has no series, as after the exit of kith run.
        expr: (service:kith_service_up:sum or 0 * max_over_time(service:kith_service_up:established[1d])) == 0
        for: 5m
        annotations:
          summary: "no instance of {{ $labels.service }} in {{ $labels.cluster }} is usable"

      # Each host reports its own instances, so two primaries also show on the two sides of a partition.
      - record: service:kith_service_tagged:sum
        expr: >
          sum by (cluster, service, tag) (kith_service_tagged
            * on (instance) group_left (cluster) instance:kith_node_info:unique)

      - alert: KithTagMissing
        # A drained primary is in no answer either. KithServiceDown reports a service without any usable instance.
        expr: >
          (service:kith_service_tagged:sum and on (cluster, service) service:kith_service_up:sum > 0)
          unless on (cluster, service, tag) ((kith_service_tagged == 1 and on (instance, id) kith_service_up == 1)
            * on (instance) group_left (cluster) instance:kith_node_info:unique)
        for: 5m
        annotations:
          summary: "no usable instance of {{ $labels.service }} in {{ $labels.cluster }} has the tag {{ $labels.tag }}"

      - alert: KithStalePrimary
        # After a switchover, the former holder's next check ends the problem.
        expr: >
          count by (cluster) (kith_problems{code="role_superseded"}
            * on (instance) group_left (cluster) instance:kith_node_info:unique)
        for: 2m
        annotations:
          summary: "a former primary still runs in {{ $labels.cluster }}: kith status names it and the cure"

      - alert: KithTagShared
        # Add any other tag that several instances may have.
        expr: service:kith_service_tagged:sum{tag!~"(?i).*(standby|replica|secondary|follower|slave|reader).*"} > 1
        for: 2m
        annotations:
          summary: "{{ $value }} instances of {{ $labels.service }} in {{ $labels.cluster }} have the tag {{ $labels.tag }}"
