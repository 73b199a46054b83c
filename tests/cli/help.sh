#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Help, version, completion and the manual page all say what the table of verbs says.

. "${top_srcdir:?}/tests/support/tap.sh"
. "$top_srcdir/tests/cli/lib.sh"
: "${tmp:?}" "${sock:?}" "${kith:?}" "${rc:?}" "${python:?}"

run help
check "help" exits 0
check "no words" silent err
cp "$tmp/out" "$tmp/help"
run --help
check "--help is help" cmp "$tmp/help" "$tmp/out"
run -h
check "so is -h" cmp "$tmp/help" "$tmp/out"
check "it fits 40 lines of 80 columns" awk 'length > 80 || NR > 40 { exit 1 }' "$tmp/help"
for task in members register admit why revoke; do
	check "it has an example of $task" grep -q "^  kith $task " "$tmp/help"
done
for text in 'kith admit NAME --ssh' drain forget; do
	check "it shows $text" grep -q "^  $text " "$tmp/help"
done
mv "$tmp/help" "$tmp/short"
run help --all
check "help --all" exits 0
cp "$tmp/out" "$tmp/help"
run help --json
check "help as JSON" json 'd["ok"] and len(d["verbs"]) >= 14 and d["flags"][0]["name"] == "socket"'
check "help --all cuts no usage" json 'all(v["args"] in open("'"$tmp"'/help").read() for v in d["verbs"])'
cp "$tmp/out" "$tmp/table.json"
run version
check "version" grep -qE '^kith [0-9]' "$tmp/out"
cp "$tmp/out" "$tmp/version"
run --version members
check "--version is version" cmp "$tmp/version" "$tmp/out"
run version --json
check "version as JSON" json 'd["version"] == open("'"$tmp"'/version").read().split()[1]'
run help hlep
check "an unknown verb" exits 2
check "is guessed" tells "did you mean kith help help?"
check "nothing is wider than 100 columns" sh -c "! grep -E '^.{101,}' '$tmp/help'"

# One claim a verb, so that a missing one is named.
verbs=$("$python" -c 'import json,sys; print(*[v["name"] for v in json.load(open(sys.argv[1]))["verbs"]])' \
	"$tmp/table.json")
[ -n "$verbs" ] || not_ok "the table names verbs"
for verb in $verbs; do
	check "help names $verb" grep -qw "$verb" "$tmp/short"
	check "help --all lists $verb once" test "$(grep -cE "^  $verb( |\$)" "$tmp/help")" -eq 1
	run "$verb" --help
	check "$verb has help" sh -c "[ $rc -eq 0 ] && head -n 1 '$tmp/out' | grep -q '^usage: kith $verb'"
	cp "$tmp/out" "$tmp/verb"
	run help "$verb"
	check "help $verb is $verb --help" cmp "$tmp/verb" "$tmp/out"
done

# ---- the manual

page=$top_srcdir/man/kith.1
cat >"$tmp/coverage.py" <<'PYTHON'
import json, re, sys
table, page = json.load(open(sys.argv[1])), open(sys.argv[2]).read()
missing = []
# A verb's part: from its first .It Ic to the next entry of the outer list.
parts = {}
for part in re.split(r"^\.It Ic ", page, flags=re.M)[1:]:
    part = re.split(r"^\.(?:Sh|Ss) ", part, flags=re.M)[0]
    parts[part.split()[0]] = parts.get(part.split()[0], "") + part
# A verb's part includes the lists of shared options that it refers to.
shared = dict(re.findall(r"^\.Ss (\w+ options)\n(.*?)(?=^\.S[hs] )", page, flags=re.M | re.S))
for name, part in parts.items():
    parts[name] += "".join(shared[title] for title in re.findall(r"^\.Sx (\w+ options)", part, flags=re.M))
# A flag is declared by an item of a list, or by a line of a verb's synopsis, between Xo and Xc.
def declared(text):
    synopses = "".join(re.findall(r" Xo\n(.*?)^\.Xc$", text, flags=re.M | re.S))
    lines = re.findall(r"^\.It (Fl .*)", text, flags=re.M)
    return lines + re.findall(r"^\.(?:Op )?(Fl .*)", synopses.replace("Ns | Ns", ","), flags=re.M)
def declares(line, flag):
    letter = f"Fl {flag['letter']} , " if flag["letter"] else ""
    return re.match(letter + "Fl -" + flag["name"] + (" Ar " if flag["value"] else "$"), line)
def has(text, flag):
    return any(declares(line, flag) for line in declared(text))
for verb in table["verbs"]:
    if verb["name"] not in parts:
        missing.append(verb["name"])
        continue
    missing += [f"{verb['name']} --{f['name']}" for f in verb["flags"] if not has(parts[verb["name"]], f)]
missing += ["--" + f["name"] for f in table["flags"] if not has(page.split(".Ss Verbs")[0], f)]
unknown = sorted(set(parts) - {v["name"] for v in table["verbs"]})
unknown += [f"{v['name']}: {line}" for v in table["verbs"] for line in declared(parts.get(v["name"], ""))
            if not any(declares(line, f) for f in v["flags"])]
known = {f["name"] for f in table["flags"]} | {f["name"] for v in table["verbs"] for f in v["flags"]}
known |= {"check", "print-config"}  # kithd's
unknown += sorted({m for m in re.findall(r"Fl -([a-z-]+)", page)} - known)
print("missing:", missing, "unknown:", unknown)
sys.exit(bool(missing or unknown))
PYTHON
check "the manual has every verb and flag, and no other" \
	"$python" "$tmp/coverage.py" "$tmp/table.json" "$page"
for mutant in 's/^\.It Ic why.*/.It Ic whi/' 's/Fl -every/Fl -ever/' 's/Fl t , Fl -timeout/Fl -timeout/' \
	'/^\.Sx Service options/d' '/^\.Op Fl -persist/d' 's/^\.Op Fl N Ns | Ns /.Op /' \
	's/Fl -relays Ar n/Fl -relays/' 's/^\.It Ic release .*/&\n.It Fl -force/'; do
	sed "$mutant" "$page" >"$tmp/mutant"
	check "and $mutant is caught" sh -c "! '$python' '$tmp/coverage.py' '$tmp/table.json' '$tmp/mutant'"
done
sed -n 's/^  *\([0-9][0-9]*\)  .*/\1/p' "$tmp/help" >"$tmp/exits"
sed -n '/^.Sh EXIT STATUS/,/^.El/s/^\.It \([0-9][0-9]*\)$/\1/p' "$page" | cmp - "$tmp/exits" >"$tmp/cmp" 2>&1
check "the manual's exit codes are help's" test ! -s "$tmp/cmp" -a -s "$tmp/exits"

reasons=$(sed -n 's/^\tX([A-Z]*, "\([a-z]*\)", .*/\1/p' "$top_srcdir/src/front/dns/dns_why.h")
[ -n "$reasons" ] || not_ok "dns_why.h names reasons"
run help dns
for reason in $reasons; do
	check "help dns explains the reason $reason" says "  $reason  "
done

# ---- completion

run completion bash
check "completion bash" exits 0
cp "$tmp/out" "$tmp/completion"
run completion bash --json
check "as JSON" json 'd["completion"] == open("'"$tmp"'/completion").read()'
run completion csh
check "an unknown shell is refused" exits 2

# complete WORD... : what bash offers after these words, sorted.
cat >"$tmp/complete" <<'BASH'
. "$1"
shift
COMP_WORDS=("$@")
COMP_CWORD=$(($# - 1))
_kith "$1"
printf '%s\n' "${COMPREPLY[@]}" | sort | tr '\n' ' '
BASH
offers() {
	want=$1
	shift
	got=$(KITH_SOCKET=$sock bash "$tmp/complete" "$tmp/completion" "$kith" "$@")
	[ "$got" = "$want" ] || { echo "$got"; false; }
}
if command -v bash >/dev/null; then
	check "verbs" offers "members " mem
	check "verbs after flags" offers "members " --json -s x mem
	check "flags of the verb and all" offers "--seed --service --socket --state " init --s
	check "words of the verb" offers "check show " config ""
	check "verbs to be helped with" offers "version " help v
	check "values of a flag" offers "always auto " members --color a
	check "nothing when kithd is down" offers " " why ""
	fake "$top_srcdir/tests/cli/script.json"
	check "names when it is there" offers "db-1 db-3 " why db
	check "only local ids for a change" offers "cache-here " drain cache
	check "the results of a check" offers "pass " check cache-here p
	check "members and services in the history" offers "cache cache db-1 db-3 web-1 x\$(id) " history ""
	check "a name is never run as a command" offers 'x$(id) ' services x
	check "filters" offers "state=failed " members state=f
	touch "$tmp/some.join"
	check "files" offers "$tmp/some.join " join "$tmp/some"
	check "a subcommand is offered only once" offers " " authority retire vouc
	check "files after a subcommand" offers "$tmp/some.join " key add "$tmp/some"
	check "values of a flag after a subcommand" offers "always auto " key list --color a
else
	skip "bash completes" "bash is missing"
fi

done_testing
