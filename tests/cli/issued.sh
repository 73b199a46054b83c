#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The authority's file under a passphrase, and the list of what was signed with it.

. "${top_srcdir:?}/tests/support/tap.sh"
. "$top_srcdir/tests/cli/lib.sh"
: "${tmp:?}" "${kith:?}" "${python:?}"

cd "$tmp" || exit 99
echo 'correct horse' >word
echo 'battery staple' >other

# ---- the passphrase

run init prod --name a --state a --config a.conf --seed 10.0.0.1 --passphrase word
check "a cluster is made with a passphrase" exits 0
check "which the file is sealed with" grep -q '^sealed-seed' prod.authority
check "and the seed is not in it" sh -c '! grep -q "^authority-seed" prod.authority'
run admit b
check "who has none admits nobody" exits 2
check "and is told how" tells '--passphrase FILE'
run admit b --passphrase other
check "nor does a wrong one" exits 78
check "which is said" tells 'wrong passphrase'
run admit b --zone east --service 'web-*' --passphrase word
check "the right one does" exits 0
cp out b.join
check "as any authority does" says 'name = b'
run key add --authority prod.authority --first word
check "a passphrase is no cluster key" tells 'not a valid cluster key'

run authority seeds 10.0.0.2 seeds.example.org:5494
check "the seeds change without it" exits 0
run authority seeds 10.0.0.3 10.0.0.4:x
check "a wrong address is refused" tells "seeds: '10.0.0.4:x' is not an address"
run authority seeds --json
check "and changes nothing" json 'd["seeds"] == ["10.0.0.2", "seeds.example.org:5494"]'
cp prod.authority copy
run admit c --authority copy --passphrase word --json
check "a new host gets only the new seeds" json 'd["seeds"] == ["10.0.0.2", "seeds.example.org:5494"]'
run authority retire one two
check "only seeds takes a list" tells "unexpected argument 'two'"

# On a terminal it is asked for, and not shown.
typed() { # WORDS COMMAND...: what the terminal shows
	"$python" - "$@" <<'PYTHON'
import os, pty, sys
lines = sys.argv[1].split("|")
pid, fd = pty.fork()
if pid == 0:
    os.execvp(sys.argv[2], sys.argv[2:])
shown = b""
while True:
    try:
        more = os.read(fd, 4096)
    except OSError:
        break
    shown += more
    if more.endswith(b": ") and lines:
        os.write(fd, lines.pop(0).encode() + b"\n")
sys.stdout.write(shown.decode())
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
PYTHON
}
typed 'correct horse||' "$kith" key passphrase prod.authority >out 2>&1
check "asked for on a terminal" grep -q 'passphrase of prod.authority' out
check "it is not shown" sh -c '! grep -q horse out'
check "and none is an answer" grep -q '^authority-seed' prod.authority
typed 'one|two' "$kith" key passphrase prod.authority >out 2>&1
check "two that differ are none" grep -q 'differ' out

# ---- what was issued

run issued
check "what was signed is listed" exits 0
check "in order" sh -c 'awk "NR > 1 { print \$1, \$3, \$4 }" out | tr "\n" "," | grep -qx "1 admitted a,2 admitted b,"'
run issued --json
check "with what it allows" json '[(i["number"], i["name"], i["zone"], i["services"]) for i in d["issued"]] == [(1, "a", "", "*"), (2, "b", "east", "web-*")]'
run admit c
run admit d
cp prod.issued whole
broken() { # SED-COMMAND
	sed "$1" whole >prod.issued
	run issued
	exits 78 && tells "does not match the authority's signature"
}
check "a word that changed is found" broken '3s/east/west/'
check "a line that is gone" broken '3d'
check "two that changed places" broken '3{h;d;};4{G;}'
check "half a line" broken '$s/.$//'
sed '3s/east/west/' whole >prod.issued
run issued
check "what stands before it is listed" says 'admitted  a'
echo half >>prod.issued
run admit e
check "behind a damaged line nothing is signed" exits 78
check "and given away" silent out
cp whole prod.issued
"$kith" admit e >e.join 2>/dev/null & "$kith" admit f >f.join 2>/dev/null
wait $!
run issued
check "two at once both find their place" exits 0
check "and are there" test "$(wc -l <out)" = 7

# ---- edited by hand

cp prod.issued six
continues() { # admits one more host, which must become entry 7
	run admit late && run issued && exits 0 && grep -q '^7 .* late ' out
}
for ending in '# checked\n' '# checked' '\n\n' '  # checked\r\n \n'; do
	{ cat six && printf %b "$ending"; } >prod.issued
	check "the numbering continues after a comment or blank line" continues
done
printf '\357\273\277%s' "$(sed 's/$/\r/' six)" >prod.issued
check "and with a BOM, CRLF and no last newline" continues
rm prod.issued
run admit hidden
{ cat six && echo '# checked' && sed 1d prod.issued; } >restarted
mv restarted prod.issued
run issued
check "entries after a restarted numbering are listed" says 'admitted  hidden'
check "the restart is reported with its line" tells 'prod.issued:9: the numbering restarts'
check "as an error" exits 78
cp six prod.issued

# ---- other authorities, and tickets

run authority vouch site-b --name 'web-*' --new word
check "another authority is vouched for" exits 0
check "which has a passphrase of its own" grep -q '^sealed-seed' site-b.authority
run authority vouch site-b --name web-1 --authority prod.authority
check "nobody needs it to change the scope" exits 0
check "and it stays" grep -q '^sealed-seed' site-b.authority
run admit web-1 --authority site-b.authority --passphrase word
check "it opens the file" exits 0
run ticket --name 'job-*' --authority prod.authority
run issued --authority prod.authority
check "all that is listed, too" sh -c 'tail -n 3 out | awk "{ print \$3, \$4 }" | tr "\n" "," |
	grep -qx "vouched web-\*,vouched web-1,ticket job-\*,"'
run issued --authority site-b.authority
check "and what the other one signed in a list beside it" says 'admitted  web-1'

# ---- two commands change one authority file

# overlap ARGUMENT...: runs kith while `key add` has read both.authority and not yet written it.
overlap() {
	rm -f both.authority second
	run authority vouch both -a prod.authority
	"$kith" -q key add pipe -a both.authority &
	exec 3>pipe # returns once `key add` has opened the pipe
	{ "$kith" "$@" 2>&1; echo ended; } >second 3>&- &
	until [ -s second ]; do sleep 0.01; done
	cat key1 >&3
	exec 3>&-
	wait
}
mkfifo pipe
ln -s both.authority link
"$kith" -q key new >key1
"$kith" -q key new >key2
overlap key add key2 -a link
check "the second command reports that it waits" grep -q '^waiting for another command' second
check "both keys are stored" test "$(grep -cF -f key1 -f key2 both.authority)" = 2
overlap key passphrase both.authority --new word
check "a key and a passphrase are stored" test "$(grep -cF -f key1 -e sealed-seed both.authority)" = 2
overlap authority vouch both --name only -a prod.authority
run admit other -a both.authority
check "a new scope is not overwritten" tells 'outside its scope'
check "no lock file remains" test ! -e both.authority.lock
rm both.authority

# ---- the file is elsewhere, and a link leads to it

mkdir desk
ln -s ../prod.authority desk/
run admit g --authority desk/prod.authority
run issued --authority prod.authority
check "what is signed by way of a link is in the one list" says 'admitted  g'
run key passphrase desk/prod.authority --new word
check "a passphrase is for the file, and no copy" grep -q '^sealed-seed' prod.authority
rm -r desk

# ---- a new one of the same name

rm site-b.authority
rm prod.authority
run init prod --name a --state new --config a.conf
check "another authority does not go on with it" exits 6
check "and is not made" test ! -e prod.authority

# ---- the authority is lost, as kith-recovery(7) has it

mv prod.issued prod.issued.old
mv a/cluster.join a/cluster.join.old
cp a/identity before
run init prod --name a --state a --config a.conf
check "a host makes a new authority" exits 0
check "and stays who it is" cmp a/identity before
"$kith" join b.join --state b --config b.conf 2>/dev/null
key=$("$kith" init --identity --state b 2>/dev/null)
"$kith" admit b --key "$key" >b.again 2>/dev/null
run join b.again --state b --config b.conf
check "the next one goes over to it" exits 0
check "with its keys" test "$(grep '^cluster-key' a/cluster.join)" = "$(grep '^cluster-key' b/cluster.join)"
done_testing
