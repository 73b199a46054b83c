#!/bin/sh
# SPDX-License-Identifier: ISC
#
# init, admit, join FILE and key: what they write, who may read it, what they refuse, and that nothing
# half-done is left behind. No daemon is needed.

. "${top_srcdir:?}/tests/support/tap.sh"
. "$top_srcdir/tests/cli/lib.sh"
: "${tmp:?}" "${sock:?}" "${kith:?}" "${rc:?}"
cd "$tmp" || exit 99

mode_is() { [ "$(stat -c %a "$2")" = "$1" ] || { stat -c '%a %n' "$2"; false; }; }
absent() { [ ! -e "$1" ] || { ls -la "$1"; false; }; }

# ---- init

run init prod --name web-1 --zone a --seed 10.0.0.1:5484 --seed seed.example.org \
	--state web-1 --config web-1.conf
check "init" exits 0
check "no data" silent out
check "it says what it made" tells "created cluster prod with web-1 as its first member"
check "and what is next" tells "Next: kithd -c web-1.conf/kith.conf --state web-1"
check "and how others come in" tells "kith admit NAME --ssh root@NAME"
check "it shows the authority's public key" tells "public key is $(sed -n 's/^authority = //p' web-1/cluster.join)"
for file in prod.authority web-1/identity web-1/epoch web-1/epoch.old web-1/cluster.join; do
	check "$file is for its owner only" mode_is 600 "$file"
done
check "so is the state directory" mode_is 700 web-1
check "other users cannot read kith.conf" sh -c "stat -c %a web-1.conf/kith.conf | grep -x '6[04]0'"
check "the authority's file has the seeds" sh -c \
	"grep -qx 'seed = 10.0.0.1:5484' prod.authority && grep -qx 'seed = seed.example.org' prod.authority"
check "the first member needs none" sh -c "! grep -q seed web-1/cluster.join"
check "cluster.join has no identity" sh -c "! grep -q '^identity' web-1/cluster.join"

cp prod.authority before
run init prod --name web-1 --state again --config again.conf
check "a second authority of that name is refused" exits 6
check "the first is untouched" cmp prod.authority before
check "and no state directory was made" absent again
mv prod.authority kept
run init prod --name web-1 --state web-1 --config web-1.conf
check "a host that is a member is refused" exits 6
check "in words" tells "already a member of a cluster"
check "and no authority is made" absent prod.authority
mv kept prod.authority
run init Prod --state x --config x.conf
check "a name that is none" exits 2
run init --state x --config x.conf
check "no name" exits 2
run init other --name web-1 --days 0 --state x --config x.conf
check "days that are none" exits 2
check "nothing was made" none_exists x x.conf Prod.authority other.authority
mkdir away
chmod 500 away
if [ "$(id -u)" -ne 0 ]; then
	run init other --name w --authority away/a --state x --config x.conf
	check "an authority's file that cannot be written" exits 4
fi
run init other --name w --authority no/such/place --state y --config y.conf --json
check "nor one without a directory" json 'not d["ok"]'
check "and then nothing is installed" absent y/cluster.join
run init other --name w --state y --config y.conf --json
check "another try succeeds" json 'd["cluster"] == "other" and d["authority_file"] == "other.authority"'
check "JSON has the public key" json "d['authority_key'] == '$(sed -n 's/^authority = //p' y/cluster.join)'"
rm other.authority
: >file
run init fifth --name w --state z --config file
check "no place for kith.conf" exits 70
run init fifth --name w --state z --config z.conf
check "keeps nobody from another try" exits 0
rm fifth.authority

# ---- admit and join

umask 022
run admit db-1 --zone b --service 'db-*' --service backup --days 7
check "admit" exits 0
check "the first line is a warning" sh -c "head -n 1 '$tmp/out' | grep -qx '# SECRET: this is db-1 of prod'"
check "words go to stderr" tells "db-1 is admitted to prod until"
check "a file that the shell made becomes private" mode_is 600 "$tmp/out"
cp "$tmp/out" db-1.join
run join db-1.join --state db-1 --config db-1.conf
check "join FILE" exits 0
check "it says who this host is now" tells "this host is db-1 in cluster prod"
check "and that the file is no longer needed" tells "db-1.join is no longer needed"
check "the identity is installed" mode_is 600 db-1/identity
check "the same identity again is fine" sh -c \
	"'$kith' join db-1.join --state db-1 --config db-1.conf 2>/dev/null"
chmod 644 db-1.join
run join db-1.join --state db-1 --config db-1.conf
check "a file that others can read is pointed at" tells "Other users can read db-1.join"

run admit db-2
check "any service, said in words" tells "it may register any service"
cp "$tmp/out" db-2.join
run join db-2.join --state db-1 --config db-1.conf
check "another identity is refused" exits 6
check "and the way to go on with the own one told" tells 'for kith admit NAME --key KEY'
run join - --state db-2
check "standard input that is empty" exits 78
"$kith" join - --state db-2 <db-2.join 2>"$tmp/err"
check "join -" test -s db-2/cluster.join
check "with --state alone no kith.conf is written" tells "Next: kithd --state db-2"

sed 's/^name = .*/name = db-9/' db-2.join >bad.join
run join bad.join --state bad
check "a name that is not the certificate's" exits 78
check "in words" tells "the file names db-9, but its certificate names db-2"
sed 's/^cluster = .*/cluster = dev/' db-2.join >bad.join
run join bad.join --state bad
check "another cluster" tells "not signed by its authority for cluster dev"
sed "s/^identity = .*/$(grep '^identity' db-1.join | sed 's|/|\\/|g')/" db-2.join >bad.join
run join bad.join --state bad
check "another identity than the certificate's" tells "certificate is for another identity"
sed '/^certificate/s/= ./= B/' db-2.join >bad.join
run join bad.join --state bad
check "a damaged certificate" exits 78
echo hello >bad.join
run join bad.join --state bad --json
check "no identity file at all" json 'd["error"]["exit"] == 78'
run join none.join --state bad
check "no such file" exits 78
run join bad.join more.join --state bad
check "two files" exits 2
run join 10.0.0.1 --state bad
check "--state goes with a file" exits 2
check "nothing was installed" none_exists bad/identity bad/cluster.join

# ---- the identity stays on its host

run init --identity --state db-3
check "init --identity" exits 0
check "prints the public key alone" sh -c "grep -qE '^[A-Za-z0-9+/]{48}\$' '$tmp/out'"
pk=$(cat "$tmp/out")
run init --identity --state db-3
check "and the same again" test "$(cat "$tmp/out")" = "$pk"
run init --identity --state db-3 --json
check "also as JSON" json "d['public_key'] == '$pk'"
run admit db-3 --key "$pk"
cp "$tmp/out" db-3.join
check "admit --key has no identity in it" sh -c "! grep -q '^identity' db-3.join"
run join db-3.join --state db-3
check "join with the own identity" exits 0
run join db-3.join --state db-4
check "on another host it is refused" exits 78
check "with the cure" tells "create one with kith init --identity"
run admit db-3 --key "A$pk"
check "a key with a typing error" exits 2

# ---- join as JSON, and the kinds of file

refuses() { exits "$1" && tells "$2"; }

run join db-1.join --state db-1 --config db-1.conf --json
check "join as JSON" json "d.pop('not_after') and d == {'v': 1, 'ok': True, 'cluster': 'prod',
	'name': 'db-1', 'zone': 'b', 'state_dir': 'db-1', 'config_file': 'db-1.conf/kith.conf',
	'next': 'kithd -c db-1.conf/kith.conf --state db-1', 'changed': False}"
run join db-2.join --name db-9 --state unmade
check "an identity file is no ticket" refuses 2 "the identity file of db-2, not a ticket"
check "and is then not installed" absent unmade
run ticket
grep -v '^vouch\|^[[:space:]]' out >bad.join
run join bad.join --state bad
check "a ticket without its delegation" refuses 78 "no valid delegation"
sed '/^seed/d' db-2.join >seedless.join
run join seedless.join --state seedless
check "a file without seeds says how to join" refuses 0 "then run kith join ADDR"

# ---- cluster keys

run key new --json
check "a new key as JSON" json 'sorted(d) == ["id", "key", "ok", "v"]'
id=$(sed 's/.*"id":"\([^"]*\)".*/\1/' out)
sed 's/.*"key":"\([^"]*\)".*/\1/' out >2.key
run key add 2.key --state db-1
run key add 2.key --state db-1
check "a key is added only once" refuses 0 "$id is already accepted; nothing changed"
for n in 3 4 5; do
	"$kith" key new >$n.key 2>err
	cp db-1/cluster.join before
	run key add $n.key --state db-1
done
check "a fifth key is refused" refuses 6 "the limit of 4 keys is reached"
run key drop 00000000 --state db-1
check "an unknown key is not dropped" refuses 1 "unknown key 00000000"
run key add none.key --state db-1
check "a missing key file names the cure" tells "create one with kith key new"
check "none of these changes the file" cmp db-1/cluster.join before
run key add --first 2.key --state db-1
run key list --state db-1 --json
check "a full list can still change its sending key" json \
	"d['keys'][0]['id'] == '$id' and [k['sends'] for k in d['keys']] == [True, False, False, False]"
run key list --state unmade
check "a host that is no member has no keys" refuses 78 "run kith join FILE"
run key list --state "$(printf '%05000d' 0)"
check "a state directory that is too long" refuses 2 "the path is too long"
run key list --authority "$(printf '%05000d' 0)"
check "an authority file likewise" refuses 2 "the path is too long"
run key shred
check "an unknown subcommand" refuses 2 "unknown subcommand 'shred'"
run key add
check "a missing argument" refuses 2 "missing argument; usage: kith key add FILE"
run key new 2.key
check "an extra argument" refuses 2 "unexpected argument '2.key'"
run key passphrase prod.authority
check "a new passphrase needs a terminal or a file" refuses 2 "use --new FILE"

# ---- renew's mistakes

cp prod.issued before
for words in '' 'db-1 --all' 'db-1 db-2 --file'; do
	# shellcheck disable=SC2086 # several words
	run renew $words
	check "renew $words" refuses 2 "give member names, --all or --auto"
done
run renew db-3 --key "$pk"
check "renew --key alone" refuses 2 "--key needs --file"
run renew db-1 --file --only-service 'a b'
check "two patterns in one flag" refuses 2 "'a b' is not a valid name pattern"
run renew --all --within soon
check "--within without a number" refuses 2 "'soon' is not a number of days"
check "nothing was signed" cmp prod.issued before

# ---- admit's mistakes

run admit db-5 --json
check "admit as JSON" json 'd["name"] == "db-5" and d["join_file"].startswith("# SECRET")'
run admit Db-5
check "a name that is none" exits 2
run admit db-5 --days 4000
check "too many days" exits 2
run admit db-5 --seed ':0'
check "a seed that is none" exits 2
run admit db-5 --authority nowhere
check "no such authority" exits 78
cp prod.authority dev.authority
run admit db-5
check "two authorities here" tells "several *.authority files"
check "is a matter of usage" exits 2
check "and of --authority, not of a new cluster" tells "choose one with --authority FILE"
run admit db-5 --authority dev.authority
check "which is answered with --authority" exits 0
rm ./*.authority
run admit db-5
check "no authority here" tells "no *.authority file in the current directory"

# ---- who owns what root writes

if [ "$(id -u)" -eq 0 ]; then
	chmod 755 "$tmp"
	mkdir owned
	chown 65534:65534 owned
	chmod 700 owned
	run init third --name w --state owned
	check "root writes for the owner of the state directory" \
		test "$(stat -c %u owned/identity owned/cluster.join owned/epoch | sort -u)" = 65534
	check "and keeps the authority's file" test "$(stat -c %u third.authority)" = 0
fi

done_testing
