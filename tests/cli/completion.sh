#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Completes command lines in real zsh and fish. help.sh covers bash.

. "${top_srcdir:?}/tests/support/tap.sh"
. "$top_srcdir/tests/cli/lib.sh"
: "${tmp:?}" "${sock:?}" "${kith:?}"

fake "$top_srcdir/tests/cli/script.json"
PATH=$(cd "$(dirname "$kith")" && pwd):$PATH
export HOME="$tmp" KITH_SOCKET="$sock"
cd "$tmp" || exit 99
touch some.join
# A busy machine needs more than the scripts' 200 ms.
kith completion zsh | sed s/200ms/20s/ >_kith
kith completion fish | sed s/200ms/20s/ >kith.fish

# Each line is a command line and the word that completes it.
cat >cases <<'CASES'
kith membe:members
kith --json -s x membe:members
kith members --jso:--json
kith members --color al:always
kith config sh:show
kith help vers:version
kith why db-3:db-3
kith members state=f:state=failed
kith drain cache-:cache-here
kith check cache-here pa:pass
kith history cac:cache
kith history db-3:db-3
kith join some:some.join
kith admit b --authority some:some.join
CASES
cut -d: -f1 cases >lines
cut -d: -f2 cases >expected

# zsh completes only on a terminal. A blank after the word shows that it was accepted.
cat >.zshrc <<'ZSH'
fpath=(~ $fpath)
autoload compinit && compinit -u -D
zle-line-init() {
	for typed in ${(f)"$(<lines)"}; do
		BUFFER=$typed CURSOR=$#typed
		zle end-of-line
		zle complete-word
		[[ $BUFFER == *' ' ]] && print -r -- ${(Q)${(z)BUFFER}[-1]} >>zsh.out
	done
	BUFFER=exit
	zle accept-line
}
zle -N zle-line-init
ZSH
complete_zsh() {
	timeout 60 zsh -fc 'zmodload zsh/zpty; zpty shell zsh -di; zpty -r shell'
	diff expected zsh.out
}
complete_fish() {
	XDG_CONFIG_HOME=$tmp fish -c 'source kith.fish; for line in (cat lines); complete -C $line | head -n 1; end' |
		cut -f1 | diff expected -
}
for shell in zsh fish; do
	if command -v $shell >/dev/null; then
		check "$shell completes verbs, flags, values, members, services and files" "complete_$shell"
	else
		skip "$shell completes" "$shell is missing"
	fi
done
done_testing
