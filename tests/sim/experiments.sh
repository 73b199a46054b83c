#!/bin/sh
# SPDX-License-Identifier: ISC
#
# kith-sim experiment: what it shows, in each of its three ways, and what small sizes can claim. The
# seeds are fixed and time is virtual, so the same figures come out on every machine.

. "${top_srcdir:?}/tests/support/tap.sh"
sim=${top_builddir:?}/kith-sim
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT

run() {
	rc=0
	"$sim" experiment "$@" >"$tmp/out" 2>"$tmp/err" || rc=$?
}
exits() { [ "$rc" -eq "$1" ] || { echo "exit code $rc"; cat "$tmp/out" "$tmp/err"; false; }; }
says() { grep -qE -- "$1" "$tmp/out" || { cat "$tmp/out"; false; }; }
tells() { grep -qF -- "$1" "$tmp/err" || { cat "$tmp/err"; false; }; }

# holds EXPRESSION: of the lines of JSON on stdout; t(name) are the rows of a table.
holds() {
	python3 - "$tmp/out" "$1" <<'PY'
import json, sys
rows = [json.loads(line) for line in open(sys.argv[1])]
def t(name):
    return [r for r in rows if r["table"] == name]
def c(name, table="configurations"):
    return [r for r in t(table) if r["configuration"] == name][0]
if not eval("(" + sys.argv[2] + ")"):
    print(sys.argv[2])
    print(*rows, sep="\n")
    sys.exit(1)
PY
}

# ---- names and flags

run
check "without a name it lists them" exits 0
for name in bootstrap change churn crash crossing crowd flipflop heal insiders join lifeguard lossy partial regions scale storm worst; do
	check "$name is in the list" says "^  $name  +[a-z]"
done
run botstrap
check "a wrong name is refused" exits 2
check "and those that there are told" tells "  bootstrap "
run bootstrap --crashed 3
check "another experiment's flag is refused" exits 2
check "by name" tells "experiment bootstrap takes no --crashed"
for hosts in 1 9x '8,' 8,,9 99999999 ''; do
	run bootstrap --hosts "$hosts"
	check "--hosts '$hosts' is refused" exits 2
done
run crash --hosts 8 --crashed 8
check "nobody left to notice is refused" exits 2
run lifeguard --hosts 8 --blocked 8
check "all blocked are refused" exits 2
run storm --hosts 20
check "a storm that leaves no cluster is refused" exits 2

# ---- autoscale

run autoscale --clear --hosts 3 --json
check "autoscale" exits 0
check "the tables level off" holds \
	'rows[-1]["hour"] == 24 and all(r[k] <= rows[1][k] for r in rows for k in ("members", "services", "seed_members"))'
check "so does a worker's heap" holds 'rows[-1]["heap_KB"] < 1.05 * rows[1]["heap_KB"]'
run autoscale --hosts 1000 --hours 100
check "more identities than addresses are refused" exits 2

# ---- availability

run availability --clear --hosts 15 --day 50m --down 2s --json
check "availability" exits 0
check "every host looks up once a second" holds 'rows[1]["phase"] == "quiet" and rows[1]["lookups"] == 15 * 300'
check "a restarting daemon's own look-ups count as lost" holds '30 <= rows[0]["no_daemon"] <= 33'
check "the upgrade, loss, flaps and quiet times cost no other answer" holds \
	'all(r["empty"] == r["unreachable"] == 0 for r in rows if r["phase"] in ("upgrade", "loss", "flaps", "quiet"))'
check "at 5 % loss, under 0.1 % of the answers lack an instance" holds \
	'rows[2]["phase"] == "loss" and rows[2]["incomplete_percent"] < 0.1'
check "a reboot and three pauses mislead callers for seconds" holds \
	'0 < rows[4]["unreachable"] + rows[5]["unreachable"] < 30'
check "a partition misleads callers only until it is detected" holds '0 < rows[6]["unreachable"] < 15 * 10'
check "a third of the hosts is new" holds 'rows[7]["members"] == 15 and rows[8]["members"] > 18'
check "the last row sums the phases" holds \
	'all(rows[10][k] == sum(r[k] for r in rows[:10]) for k in ("lookups", "no_daemon", "empty", "unreachable"))'
check "the heap does not grow at rest" holds 'rows[9]["heap_KB_per_host"] < 1.1 * rows[8]["heap_KB_per_host"]'
run availability --clear --hosts 15 --day 50m --classic --json
check "classic answers wait for the verdict" holds 'rows[4]["unreachable"] + rows[5]["unreachable"] > 50'
run availability --day 1m
check "a day too short for the faults is refused" tells "'1m' is too short"
run availability --hosts 10
check "so is a cluster too small for the instances" exits 2

# ---- bootstrap

run bootstrap --hosts 4,16 --runs 2
check "bootstrap" exits 0
check "a head" says '^hosts  runs  median +max  missed'
check "its units" says '^ +s +s +/host  B/host$'
check "a row for each size, in line" says '^   16     2 +[0-9]+\.[0-9][0-9][0-9] '
check "no progress where nobody looks" test ! -s "$tmp/err"
cp "$tmp/out" "$tmp/first"
run bootstrap --hosts 4,16 --runs 2 --progress
check "the same seed gives the same figures" cmp "$tmp/first" "$tmp/out"
check "progress goes to standard error" tells "bootstrap: "
run bootstrap --hosts 4,16 --runs 2 --seed 77
check "another seed gives others" sh -c "! cmp -s '$tmp/first' '$tmp/out'"
run bootstrap --hosts 4,16 --runs 2 --json
check "lines of JSON" holds '[r["hosts"] for r in t("sizes")] == [4, 16]'
check "with units in their names" holds 'all(r["sent_B_per_host"] > 1000 for r in rows)'
check "all came in within ten seconds" holds \
	'all(0 < r["median_s"] <= r["max_s"] < 10 and r["missed"] == 0 for r in rows)'
check "several sizes were shown on the way" holds '1 <= rows[1]["sizes"] <= 16'

# ---- scale

run scale --clear --hosts 30 --runs 2 --json
check "scale" exits 0
check "each step has its row" holds '[r["step"] for r in rows] == """start idle killed killed-return dead rack rack-return
	killed-outage churn-failed churn-left churn-return""".split()'
check "an idle host sends a probe and an ack a second" holds '1.9 < rows[1]["datagrams_per_s_per_host"] < 2.1'
check "a killed daemon is found sooner than a dead host" holds '0 < rows[2]["worst_s"] < 1 < rows[4]["median_s"] < 5'
run scale --clear --met --hosts 10 --runs 1 --steps dead,idle --json
check "--steps chooses among them" holds '[r["step"] for r in rows] == ["idle", "dead"]'
run scale --steps idle,rac
check "an unknown step is refused" tells "'rac' is not a step"
run scale --hosts 9
check "a cluster without a rack is refused" tells "9 hosts are too few"

# ---- crash

run crash --hosts 24 --crashed 3 --json
check "crash" exits 0
check "all know within five seconds, nobody is wronged" holds \
	'rows[0]["all_max_s"] < 5 and rows[0]["missed"] == 0 and rows[0]["false"] == 0'
check "in order" holds '0 < rows[0]["first_median_s"] <= rows[0]["each_median_s"] \
	<= rows[0]["each_p99_s"] <= rows[0]["all_max_s"]'
cp "$tmp/out" "$tmp/crash"
run crash --hosts 24 --crashed 3 --silent --json
check "silence takes longer than refusal" holds \
	"rows[0]['all_median_s'] > json.loads(open('$tmp/crash').read())['all_median_s']"

# ---- worst

run worst --clear --hosts 30 --runs 2 --json
check "worst" exits 0
check "the last host knows within the goal of each fault" holds \
	'len(rows) == 10 and all(r["missed"] == r["false"] == 0 and r["worst_s"] < {
	 "killed": 2, "killed-outage": 3, "killed-restart": 3, "dead": 6, "dead-outage": 6, "dead-overload": 30,
	 "third-killed": 3, "halves": 8, "halves-young": 8, "most-dead": 15}[r["fault"]] for r in rows)'
# Each of these bounds holds a special case of the detector, and fails without it.
worst_of() { run worst --clear --hosts 30 --seed 1000 --runs 12 --json --fault "$1"; }
worst_of killed
check "two refusals spare the relays" holds 'rows[0]["sent_B_per_host"] < 4000'
worst_of killed-outage
check "a refused round becomes a quick triple round" holds 'rows[0]["median_s"] < 0.9 and rows[0]["worst_s"] < 1.3'
worst_of halves
check "a first miss is repeated, and a report starts a search" holds 'rows[0]["median_s"] < 4.7'
run worst --clear --met --hosts 200 --runs 2 --json --fault most-dead
check "a recent nack excuses the local link" holds 'rows[0]["median_s"] < 9'
run worst --fault flood
check "an unknown fault is refused" tells "'flood' is not a fault: use one of killed "

# ---- join, change

run join --hosts 6 --loss 0%,30% --runs 1 --json
check "join" exits 0
check "in turn and at once, for each share" holds \
	'[(r["loss_percent"], r["way"]) for r in rows] == \
	 [(p, w) for p in (0, 30) for w in ("in turn", "at once")]'
check "all five join" holds 'all(r["joined"] == 5 and r["missed"] == 0 for r in rows)'
check "loss costs time" holds 'rows[0]["max_s"] < rows[2]["max_s"]'
for loss in 91% 30 ''; do
	run join --loss "$loss"
	check "--loss '$loss' is refused" exits 2
done
run crossing --hosts 20 --json
check "crossing" exits 0
check "a service crosses for 1 KB and an event for 2 KB" holds \
	'300 < rows[0]["cost_B"] < 1000 and 450 < rows[1]["cost_B"] < 2000'
check "a fault on the way costs at most three more round trips" holds \
	'len(rows) == 12 and all(r["all_median_s"] < 0.15 for r in rows)'
run change --hosts 16 --json
check "change" exits 0
check "all know each of twenty, in time" holds \
	'all(r["changes"] == 20 and r["missed"] == 0 and r["each_median_s"] <= r["all_median_s"] < 2 for r in rows)'
check "without loss, a change costs a host less than 1,000 bytes" holds '200 < rows[0]["cost_B_per_host"] < 1000'

# ---- hosts that are neither up nor down

# Two such hosts would fail and return together, which counts as a shared link.
run flipflop --hosts 16 --faulty 1 --length 12m --json
check "flipflop" exits 0
check "nobody is wronged, and who is deaf is found out" holds \
	'rows[0]["false"] == 0 and rows[0]["missed"] == 0 and rows[0]["first_median_s"] < 20'
check "in time it is told of no more" holds 'rows[0]["early_per_10min"] > 2 and rows[0]["late_per_10min"] == 0'
run lossy --hosts 16 --length 2m --json
check "lossy" exits 0
check "one in a hundred, one at least" holds 'rows[0]["faulty"] == 1 and rows[0]["false"] == 0'
run lossy --clear --hosts 50 --length 5m --runs 4 --json
check "a lossy host asks relays before it fails an unreported member" holds 'rows[0]["lost"] < 3'
check "the others are slow to follow a suspicion of it" holds 'rows[0]["sent_B_per_s_per_host"] < 520'
run lossy --hosts 8 --faulty 4
check "most must be fine" exits 2

# ---- members that lie

run insiders --hosts 16 --insiders 0,3 --length 20s --clear --json
check "insiders" exits 0
check "none, then each way and all" holds \
	'len(rows) == 15 and rows[0]["way"] == "none" and rows[-1]["way"] == "all"'
# As late as kith-protocol(7) says, INSIDERS: what decides is which of all packets are lost.
check "no honest host is held failed, and one that is gone is missed" holds \
	'all(r["failed"] == r["missed"] == 0 and r["gone_max_s"] < 30 for r in rows)'
check "they cost something" holds 'rows[1]["checked_per_s_per_host"] > rows[0]["checked_per_s_per_host"]'
run insiders --way sing
check "a way that nobody goes" exits 2
run insiders --hosts 8 --insiders 4
check "most must be honest" exits 2

# ---- regions

run regions --hosts 24 --length 3m --json
check "regions" exits 0
check "without zones and with them" holds '[r["zones"] for r in rows] == [1, 3]'
check "nobody is wronged, and nothing is missed" holds 'all(r["false"] == r["missed"] == 0 for r in rows)'
check "with zones a third crosses of what does without, at most" holds \
	'3 * rows[1]["crossing_B_per_s_per_host"] < rows[0]["crossing_B_per_s_per_host"]'
check "and changes, silence and cuts are found no later than they may" holds \
	'all(r["change_max_s"] < 1.5 and r["silent_max_s"] < 8 and r["cut_max_s"] < 20 and r["heal_max_s"] < 5 for r in rows)'

# ---- heal, partial, churn, crowd, storm

run heal --hosts 12 --cut 30s --churn 10% --json
check "heal" exits 0
check "hosts started again meanwhile" holds 'rows[0]["restarted"] == 2'
check "all see all within seconds" holds \
	'0 < rows[0]["alive_max_s"] <= rows[0]["same_max_s"] < 10 and rows[0]["missed"] == 0'
run partial --hosts 13 --length 2m --json
check "partial partitions" exits 0
check "of three shapes" holds '[r["shape"] for r in rows] == ["pair", "bridge", "few"]'
check "nobody is held failed" holds 'all(r["failed_per_10min"] == r["down"] == 0 for r in rows)'
run star --clear --hosts 102 --runs 1 --json
check "a star of 100 branches has no false failure, with 5 % loss too" exits 0
check "without loss, its news is quick and its hubs send little" holds \
	'rows[0]["change_max_s"] < 5 and rows[0]["death_max_s"] < 20 and rows[0]["hub_B_per_s"] < 10000'
run branches --clear --hosts 63 --runs 1 --loss 0% --json
check "three hubs watch 60 branches without a false failure" exits 0
check "deaths and changes are known soon, and a branch sends little" holds \
	'rows[0]["death_s"] < 12 and rows[0]["outage_s"] < 20 and rows[0]["change_s"] < 0.5 and rows[0]["branch_B_per_s"] < 120'
run branches --clear --hosts 63 --runs 1 --loss 0% --restarted 2 --json
check "nor is there one just after two hubs have restarted" exits 0
check "and a death is known as soon" holds 'rows[0]["death_s"] < 12 and rows[0]["hub_in_death_KB"] > 0'
run laptops --clear --hosts 150 --runs 1 --loss 0% --json
check "laptops beside 100 servers have no false failure" exits 0
check "and send little" holds 'rows[0]["branch_B_per_s"] < 250'
run line --clear --hosts 12 --runs 1 --loss 0% --json
check "no fault fails a running metered branch" exits 0
check "an idle one uses at most 75 MB a month, and one without the setting 550" holds \
	'max(r.get("month_MB", 0) for r in rows if r["setting"] == "metered") <= 75 and rows[0]["month_MB"] <= 550'
run hubs --clear --hosts 34 --runs 1 --json
check "a change of both hubs fails nobody, with 5 % loss too" exits 0
check "the former hubs may soon stop" holds 'all(r["confirmed_s"] < 15 for r in rows)'
run churn --hosts 16 --session 1m --length 3m --json
check "churn" exits 0
check "hosts came and went" holds 'rows[0]["lives"] > 10'
check "which was known soon" holds \
	'rows[0]["back_p99_s"] < 5 and rows[0]["left_p99_s"] < 5 and rows[0]["failed_median_s"] < 5'
check "nobody was held failed in a life" holds 'rows[0]["false"] == rows[0]["missed"] == 0'
run crowd --hosts 16 --runs 2 --json
check "a crowd" exits 0
check "comes and goes" holds '(rows[0]["came"], rows[0]["left"]) == (8, 7)'
check "and all know within seconds" holds \
	'rows[0]["in_max_s"] < 5 and rows[0]["out_max_s"] < 5 and rows[0]["missed"] == 0'
run overload --clear --hosts 64 --millicores 100 --runs 1 --json
check "overload" exits 0
check "ends by itself, without a false verdict" holds \
	'len(rows) == 2 and all(r["failures"] == 0 and r["rest_s"] - r["alive_s"] < 30 for r in rows)'
run storm --hosts 24 --rate 50 --json
check "a storm" exits 0
check "a leave passes it: all know within two seconds" holds \
	'rows[0]["leaves"] == 10 and rows[0]["missed"] == 0 and rows[0]["all_max_s"] < 2'

# ---- lifeguard

run lifeguard --hosts 16 --blocked 2 --during 16384ms --pause 64ms --length 40s --json
check "lifeguard" exits 0
check "eight configurations" holds 'len(t("configurations")) == len(t("relative")) == 8'
check "and their runs" holds 'len(t("runs")) == 8'
check "Lifeguard and each of its first two parts are better than SWIM" holds \
	'c("Lifeguard")["false"] <= c("LHA-Suspicion")["false"] < c("SWIM")["false"] and
	 c("Lifeguard")["false"] <= c("LHA-Probe")["false"] < c("SWIM")["false"]'
check "by a factor of more than 25" holds 'c("Lifeguard")["false"] * 25 < c("SWIM")["false"]'
check "the Buddy System alone changes little" holds \
	'0.5 < c("Buddy System")["false"] / c("SWIM")["false"] < 2'
check "what blocked hosts say convinces no healthy host of ours" holds \
	'c("kith")["false_healthy"] == 0 < c("SWIM")["false_healthy"]'
check "the blocked are found out, by ours first" holds \
	'0 < c("kith")["all_median_s"] < c("SWIM")["all_median_s"] and
	 all(r["missed"] == 0 for r in t("configurations"))'
check "refusal finds the end of a process out sooner, and nothing else does" holds \
	'c("kith")["crash_all_s"] < 0.8 * c("kith, no refusal")["crash_all_s"] and
	 c("kith, no refusal")["crash_all_s"] <= c("kith, neither")["crash_all_s"]'
check "corroboration finds a silent host out sooner" holds \
	'c("kith, no refusal")["all_p99_s"] < c("kith, neither")["all_p99_s"]'
check "SWIM takes five periods and a round" holds '5 < c("SWIM")["first_median_s"] < 9'
check "the relative table is in percent of SWIM" holds \
	'c("SWIM", "relative")["false_percent"] == 100 and
	 c("SWIM", "relative")["within_2x"] == "yes"'
run lifeguard --hosts 8 --blocked 1 --during 2s --pause 1s --length 4s --stop
check "stopped processes too" exits 0
check "two tables" says '^configuration +false +paper '
check "the runs are for JSON" sh -c "! grep -q seed '$tmp/out'"

# ---- plots

if command -v gnuplot >/dev/null; then
	run bootstrap --hosts 4,8 --runs 1 --plot "$tmp/it's.svg"
	check "a plot" exits 0
	check "is an SVG" grep -q '<svg' "$tmp/it's.svg"
	check "that shows the median" grep -q 'median' "$tmp/it's.svg"
	run bootstrap --hosts 4 --runs 1 --plot "$tmp/no/such.svg"
	check "one that cannot be written" exits 71
else
	skip "a plot" "gnuplot is missing"
fi
mkdir "$tmp/empty"
rc=0
PATH=$tmp/empty "$sim" experiment bootstrap --hosts 4 --plot "$tmp/x.svg" >"$tmp/out" 2>"$tmp/err" ||
	rc=$?
check "without gnuplot" exits 71
check "it is said what to install" tells "apt-get install gnuplot-nox"
check "before anything ran" test ! -s "$tmp/out"

done_testing
