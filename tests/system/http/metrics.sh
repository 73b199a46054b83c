#!/bin/sh
# SPDX-License-Identifier: ISC
#
# What Prometheus gets of a real daemon is well-formed, and has every metric that the alerts and the dashboard
# speak of; and the alerts come when they shall.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kithd:?}"

if command -v promtool >/dev/null; then
	cp "$top_srcdir"/contrib/prometheus/*.yml "$tmp"
	check "each alert comes when it shall, and only then" promtool test rules "$tmp/kith.rules.test.yml"
	sed 's/> 0.05/> 0.5/' "$top_srcdir/contrib/prometheus/kith.rules.yml" >"$tmp/kith.rules.yml"
	if promtool test rules "$tmp/kith.rules.test.yml" >/dev/null 2>&1; then
		not_ok "an alert with another bound is caught"
	else
		ok "an alert with another bound is caught"
	fi
else
	skip "the alerts" "promtool is missing (Debian: prometheus)"
fi
for program in "no HTTP" "no DNS"; do
	if "$kithd" -VV | grep -q "^$program"; then
		skip "the metrics" "by design: this kithd is built with $program"
		done_testing
		exit
	fi
done
if ! command -v curl >/dev/null; then
	skip "the metrics" "curl is missing (Debian: curl)"
	done_testing
	exit
fi

# scrape FILE [CURL-ARGUMENT...]
scrape() {
	scrape_file=$1
	shift
	curl -sf -m 30 --unix-socket "$tmp/web-1.sock.http" "$@" http://localhost/metrics >"$scrape_file"
}
has_two() { scrape "$tmp/text" && grep -q '^kith_members{state="alive"} 2$' "$tmp/text"; }
answered() { scrape "$tmp/text" && grep -q '^kith_answered_timestamp_seconds ' "$tmp/text"; }
is_tagged() { scrape "$tmp/text" && grep -qx "kith_service_tagged{service=.db.,id=.db.,tag=.primary.} $1" "$tmp/text"; }
# metrics_of FILE: the names in it. A histogram has others for its parts.
metrics_of() { grep -oE '\b(kith|process)_[a-z0-9_]+' "$1" | sed 's/_bucket$//' | sort -u; }
knows_all() {
	sed -n 's/^# TYPE \([^ ]*\) .*/\1/p' "$tmp/text" | sort >"$tmp/known"
	knows_missing=$(metrics_of "$1" | comm -23 - "$tmp/known")
	[ -z "$knows_missing" ] || { echo "no such metric: $knows_missing"; return 1; }
}

cluster web-1 web-2
printf '%s\n' '[checks]' 'exec = yes' '[service.db]' 'check.interval = 1s' \
	"check.tag.primary = test -e $tmp/primary" >"$tmp/db.conf"
start web-1 -c "$tmp/db.conf" -o dns.listen=127.0.0.1:0 -o timing.profile=local
start web-2 -o dns.listen=127.0.0.1:0 -o cluster.seed="$(addr web-1)" -o timing.profile=local
check "two members are counted" until_true has_two
check "and when one answered last" until_true answered
check "and what was asked before" grep -q '^kith_http_answers_total [1-9]' "$tmp/text"
check "each HELP line has several words" test -z "$(awk '/^# HELP / && NF < 5' "$tmp/text")"
check "that of the drops explains each reason" grep -q \
	'^# HELP kith_drops_total .* length: datagram .* unlisted_address: outgoing ' "$tmp/text"
check "a standby lacks the tag of its check" until_true is_tagged 0
check "and is usable" grep -qx 'kith_service_up{service="db",id="db"} 1' "$tmp/text"
touch "$tmp/primary"
check "a primary has the tag" until_true is_tagged 1
if has_tools "promtool has nothing to say" promtool; then
	check "promtool has nothing to say" sh -c 'test -z "$(promtool check metrics <"$1" 2>&1)"' - "$tmp/text"
fi
check "OpenMetrics for who asks for it" scrape "$tmp/open" -H 'Accept: application/openmetrics-text; version=1.0.0'
check "which says where it ends" test "$(tail -n 1 "$tmp/open")" = '# EOF'
check "every metric of the alerts is there" knows_all "$top_srcdir/contrib/prometheus/kith.rules.yml"
check "and every one of the dashboard" knows_all "$top_srcdir/contrib/grafana/kith.json"
echo kith_nothing_total >"$tmp/wrong"
if knows_all "$tmp/wrong" >/dev/null; then
	not_ok "a metric that is not there is caught"
else
	ok "a metric that is not there is caught"
fi

done_testing
