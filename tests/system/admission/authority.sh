#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Two administrators and hosts by the dozen, with real daemons: one vouches for another inside a scope, hands
# out a ticket, takes both back, and has an heir.

. "${top_srcdir:?}/tests/support/lib.sh"

: "${tmp:?}" "${kith:?}" "${ended:=}"

cluster a c
start a
start c -o "cluster.seed=$(addr a)"
root=$tmp/test.authority
cd "$tmp" || exit 99

# admits AUTHORITY NAME OPTION...: its file in $tmp/NAME.join, what is said in $tmp/out
admits() {
	admits_by=$1 admits_name=$2
	shift 2
	"$kith" admit "$admits_name" --authority "$admits_by" --seed "$(addr a)" "$@" >"$admits_name.join" 2>out
}
# installs NAME FILE OPTION...: what `kith join` says is in $tmp/out
installs() {
	installs_name=$1
	shift
	"$kith" join "$@" --state "$tmp/$installs_name" >out 2>&1
}
# id_of KIND: the first such authority
id_of() { ask a authority list --plain | awk -v kind="$1" '$2 == kind { print $1; exit }'; }
has_kind() { [ "$(ask "$1" authority list --plain | awk -v id="$2" '$1 == id { print $2 }')" = "$3" ]; }

# ---- another administrator

check "an authority vouches for another" ask a authority vouch site-b --name 'web-*' --zone b --authority "$root"
site_b=$(id_of authority)
check "all hear of it" until_true has_kind c "$site_b" authority
check "it admits a host inside its scope" admits site-b.authority web-1 --zone b
check "which installs its file" installs web-1 web-1.join
start web-1
check "and is a member" until_true sees c alive web-1
admits site-b.authority db-1 --zone b
check "it can not admit one outside" test $? -eq 78
check "and says why" grep -q 'may not admit db-1: its name is outside its scope' out
check "and what it may" grep -q 'names web-\*, zone b, services \*' out
ask a revoke c --authority site-b.authority 2>out
check "nor expel who is not its own" test $? -eq 78
check "and says whose that is" grep -q 'c was admitted by authority' out

ask a ticket --authority site-b.authority >out 2>&1
check "nor make a ticket, which would let nobody in" test $? -eq 78
cp "$root" root.before
ask a authority vouch test --name x --authority "$root" 2>out
check "nobody narrows himself" test $? -eq 6
check "whose file stays as it was" cmp "$root" root.before
"$kith" init far --name x --state x --config conf.x --seed 127.0.0.1:1 --authority far.authority >out 2>&1
ask a authority vouch far --name x --authority "$root" 2>out
check "nor takes the file of another cluster" grep -q 'far.authority already exists and belongs to cluster far' out
rm far.authority

# ---- its scope is narrowed, and it goes on with the file of before

cp site-b.authority before.authority
check "a scope is changed" ask a authority vouch site-b --name 'web-1' --zone b --authority "$root"
ask a authority vouch site-b --days 30 --authority "$root" 2>out
check "its time can not be cut short" test $? -ne 0
check "and the cure is told" grep -q 'retire it' out
admits before.authority web-2 --zone b && installs web-2 web-2.join
start web-2
check "what is outside is refused, whoever signs it" until_true logged a 'packets\.dropped.*outside their authority.s scope'
check "and the host itself is told" until_true logged web-2 'seed\.failed.*does not trust this host'
check "it is no member" sees_nobody a web-2
check "who is inside stays one" sees a alive web-1
check "a scope is widened" ask a authority vouch site-b --name 'web-*' --authority "$root"
check "and the waiting newcomer joins" until_true ask web-2 wait ready --for 0s
stop web-2
check "a scope expels a member that is off" ask a authority vouch site-b --name web-1 --expel --authority "$root"
launch web-2
check "which stops on its return" until_true logged web-2 'daemon\.stop.*this host is revoked'
end_of web-2

ask a authority retire "$(id_of configured)" --expel --authority site-b.authority 2>out
check "nobody retires who is above him" test $? -eq 78

# ---- a ticket

ask a ticket --ttl 1h --authority "$root" >wide.join 2>out
check "a ticket for any host is told to be a password" grep -q 'one password for all hosts' out
ask a ticket --name 'JOB-*' --authority "$root" >out 2>&1
check "none is made for names that there can not be" test $? -eq 2
ask a ticket --ttl 1h --name 'job-*' --max 2 --seed "$(addr a)" --authority "$root" >job.join 2>out
check "another is narrow" test $? -eq 0
check "the limit of --max is stated" grep -q 'partition, can exceed it' out
ticket=$(sed -n 's/.*kith revoke --ticket //p' out)
check "its file is a secret" test "$(stat -c %a job.join)" = 600
installs job-1 --ticket job.join --name db-7
check "a host is called as the ticket says" grep -q 'allows names like job-\*; db-7 does not match' out
installs web-2 --ticket job.join --name job-4
check "who is a member by name gets no less" grep -q 'already a member, and did not join with a ticket' out
check "it makes a host" installs job-1 --ticket job.join --name job-1
check "and another one, which it names" installs job-2 --ticket job.join
start job-1
check "the first is a member" until_true sees c alive job-1
installs job-3 --ticket job.join --name job-3
check "a host that has an identity keeps it with the next ticket" installs job-3 --ticket job.join --name job-3
start job-2
name=$(sed -n 's/.* daemon\.start node=\([^ ]*\) .*/\1/p' job-2.log)
check "so is the second" until_true sees c alive "$name"
start job-3
check "whose end it is told, with the cure" until_true logged job-1 'certificate\.ends.*with a new ticket: kith join'
check "by its status, too" sh -c "'$kith' --socket '$tmp/job-1.sock' status | grep -q 'with a new ticket: kith join'"
check "there is no room for a third" until_true logged a 'packets\.dropped.*at its member limit'
check "which says so" until_true logged job-3 'seed\.failed.*this host.s ticket is used up'
ask c revoke --ticket "$(id_of configured)" --authority "$root" 2>out
check "an authority is no ticket to be revoked, and the cluster with it" test $? -eq 2
ask c revoke "$(id_of configured)" --authority "$root" 2>out
check "nor a host" grep -q 'is an authority, not a host' out
ask c revoke --ticket "$(echo "$ticket" | tr a-f A-F)" --authority site-b.authority 2>out
check "who did not make the ticket can not revoke it" test $? -eq 78
check "the ticket is revoked" ask c revoke --ticket "$ticket" --authority "$root"
end_of job-1
check "its hosts stop" test "$ended" -eq 78
end_of job-2
check "all of them" test "$ended" -eq 78
check "and are gone" until_true sees_nobody a job-1
explains() { ask a why "$1" --json | grep -q "\"cause\":\"$2\",\"authority\":\"$3\""; }
check "why names the revoked ticket" explains job-1 ticket "$ticket"
end_of job-3
check "who had found no room is told as well" test "$ended" -eq 78

# ---- an authority is replaced

check "one vouches for who is to go on" ask a authority vouch new --vouches --authority "$root"
ask a authority retire --heir new.authority --authority "$root" 2>out
check "it is not retired while hosts rest on it" test $? -eq 6
check "whose number is told" grep -q '^kith: 2 hosts have certificates that would become invalid' out
stop web-1 TERM # it is away meanwhile
ask a renew a --file --authority new.authority >a.new 2>out || not_ok "a is renewed"
check "the cluster brings a certificate of the new one, too" ask a renew c --authority new.authority
check "and its host keeps how that is vouched for" until_true grep -q '^vouching' c/cluster.join
stop c TERM
stop a TERM
installs a a.new || not_ok "a installs it"
start a
start c -o "cluster.seed=$(addr a)"
new=$(ask a authority list --plain | awk '$2 == "authority" && $3 == "*" { print $1 }')
has_renewed() { [ "$(ask a authority list --plain | awk -v id="$new" '$1 == id { print $6 }')" = 2 ]; }
check "they are back with it" until_true has_renewed
old=$(id_of configured)
ask a authority vouch new --vouches --name a --name c --authority "$root" 2>out
ask a authority retire --heir new.authority --authority "$root" 2>out
check "an heir has to have room for those whom it takes over" test $? -eq 6
check "and it is said for whom" grep -q 'the heir may not take over the delegation to [0-9a-f]*$' out
ask a authority vouch new --reset-scope --vouches --authority "$root" 2>out
cp new.authority open.authority
echo 'correct horse' >word
"$kith" key passphrase new.authority --new word 2>out
check "then it is, by an heir with a passphrase" \
	ask a authority retire --heir new.authority --new word --authority "$root"
mv open.authority new.authority
check "which is in the list of what was signed" sh -c "'$kith' issued --authority '$root' | grep -q ' retired '"
check "as is what the heir says again" sh -c "'$kith' issued --authority new.authority | grep -q ' vouched *web-1 '"
check "all hear of it" until_true has_kind c "$old" retired
check "its hosts stay" sees c alive a
start web-1 -o "cluster.seed=$(addr a)"
check "so do those of whom it had vouched for" until_true sees c alive web-1
admits "$root" late && installs late late.join
launch late
end_of late
check "it admits nobody any more" test "$ended" -eq 78
check "but its heir does" admits new.authority d
installs d d.join
start d
check "also a host that knows none of this" until_true sees c alive d
check "another is retired with its hosts" ask a authority retire "$site_b" --expel --authority new.authority
end_of web-1
check "which stop" test "$ended" -eq 78
check "why names the retired authority" until_true explains web-1 authority "$site_b"
ask a authority vouch site-b --name y --authority new.authority 2>out
check "and it is for good" grep -q "authority $site_b is retired permanently" out
for name in a c d; do
	stop $name QUIT
done
done_testing
