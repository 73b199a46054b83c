#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Who may include whom, and what each room may ask of the world.
#
# Two views of one table: the #include lines of src/<room>/, and the undefined symbols of the
# room's archive. The second cannot be talked round by a declaration written by hand. The rooms
# below the host (base wire seal core lib) also own no writable global, so that many nodes live in
# one process without meeting. At the end mutants prove that each rule bites.
#
# To open a door: add the header to headers_of, the symbol to symbols_of, and say why.

. "${top_srcdir:?}/tests/support/tap.sh"
# Tools are unquoted below: libtool sets NM to a command with an option.
: "${top_builddir:?}" "${CC:=cc}" "${NM:=nm}" "${OBJDUMP:=objdump}"

all_rooms="base wire seal core lib files directory host agent codec registry api front fetch client program containers proxy daemon cli nss sim"
pure_rooms="base wire seal core lib"
# These turn requests into answers, without I/O.
answer_rooms="codec registry api front"

# ---- the table

# Rooms whose headers a room includes, its own among them.
rooms_of() {
	case $1 in
	base) echo base ;;
	wire) echo base wire ;;
	seal) echo base seal ;;
	core) echo base wire seal core ;;
	lib) echo base wire seal core lib ;;
	directory) echo base directory ;;
	codec) echo base codec ;;
	registry) echo base directory codec registry ;;
	api) echo base directory codec registry api ;;
	front) echo base directory codec registry api front ;;
	files) echo base files ;;
	host) echo base files directory host ;;
	agent) echo base files directory host agent ;;
	fetch) echo fetch ;;
	daemon) echo base files directory host codec registry api front program daemon ;;
	sim) echo base directory sim ;;
	client) echo base client ;;
	program) echo base program ;;
	containers) echo base client program containers ;;
	proxy) echo base host client program proxy ;;
	nss) echo nss ;; # loaded into every program: small, and alone
	cli) echo base wire seal files client cli ;;
	esac
}

# Single headers of other rooms, and public ones. types.h and stats.h are the shared vocabulary;
# seal and core also speak in the structures of kith.h. Its functions live in lib and in the top
# layer of core, so the symbols keep lower code from calling one.
doors_of() {
	echo kith/types.h kith/stats.h
	# The content and the bounds of events and queries.
	case $1 in wire | core | cli) echo kith/broadcast.h ;; esac
	case $1 in core) echo kith/mesh.h kith/path.h kith/rotation.h ;; esac
	# Inline rules of the event that the front ends send, and that the runtime applies.
	case $1 in host) echo directory/forget.h ;; esac
	case $1 in
	wire | files) echo kith/trust.h ;; # what an authority says of another, as a structure
	seal | core) echo kith/kith.h kith/trust.h ;;
	lib | directory | registry | api | front | host | agent) echo 'kith/*.h' ;;
	# fetch/words.h: what it says to kith-check.
	# nss/domains.h, message.h: it finds the names that libnss_kith takes or refuses, by the module's own rules.
	daemon) echo 'kith/*.h' fetch/words.h nss/domains.h nss/message.h ;;
	# core/node/node.h: an insider has the keys of its node, and a baseline replaces its detector (see below).
	# wire/envelope.h: an insider withholds the events of others.
	# seal/announcement.h, hubs.h: it signs the steps of a key rotation, and hubs, as the command does.
	sim) echo 'kith/*.h' core/node/share.h core/node/node.h wire/envelope.h seal/announcement.h seal/hubs.h ;;
	# The RPC's words, and the writer and reader of its bytes: the archive libkith_json.
	client) echo kith/client.h codec/buf.h codec/limits.h codec/out.h codec/tree.h ;;
	program) echo codec/calls.h ;;
	proxy) echo kith/client.h codec/calls.h ;;
	containers) echo codec/buf.h codec/calls.h codec/fields.h ;;
	# hcl_read.h: the command does not send an HCL file that only configures Consul's agent.
	# host/enrol.h: it installs a file as the agent does, verified by a member's own loader.
	# host/bound.h, sock*.h: kith run waits for a socket, and tests its port, by the rules of kithd.
	cli)
		echo kith/trust.h 'codec/json*.h' codec/buf.h codec/calls.h codec/fields.h codec/limits.h \
			codec/out.h codec/tree.h codec/hcl_read.h host/enrol.h host/bound.h host/sockaddr.h \
			host/sockets.h host/program.h
		;;
	esac
}

# Headers from outside. A room that lists "*" may use the whole C library and the system's, but of
# other people's libraries only those it names.
headers_of() {
	pure="assert.h inttypes.h limits.h stdarg.h stdbool.h stdckdint.h stddef.h stdint.h stdlib.h
		string.h"
	case $1 in
	base) echo "$pure" config.h time.h ;; # date.c
	directory) echo "$pure" ;;
	lib) echo "$pure" config.h ;; # the version
	core) echo "$pure" uthash.h ;;
	wire) echo "$pure" 'msgpack.h' 'msgpack/*.h' ;;
	seal) echo "$pure" sodium.h ;;
	codec) echo "$pure" ctype.h errno.h stdio.h jansson.h 'msgpack/*.h' ;;
	registry | api) echo "$pure" stdio.h ;;
	front) echo "$pure" ctype.h stdio.h 'ldns/*.h' ;;
	files) echo '*' sodium.h uthash.h ;; # sodium.h: it reads base64
	fetch) echo '*' 'curl/*' 'openssl/*' ;;
	client | nss | host | agent) echo '*' ;;
	program) echo '*' ;;
	proxy) echo '*' ev.h uthash.h ;;
	containers) echo '*' curl/curl.h jansson.h ;;
	daemon) echo '*' ev.h microhttpd.h uthash.h ;;
	cli) echo '*' msgpack.h 'msgpack/*.h' sodium.h uthash.h ;;
	# sodium.h: its primitives are what the clear-text seal replaces.
	sim) echo '*' sodium.h uthash.h ;;
	esac
}
foreign_headers="sodium* msgpack* ldns/* jansson* ev.h microhttpd* uthash.h curl/* openssl/*"

# Symbols from outside, as one extended regular expression. What the compiler itself calls is in
# `quiet`: stack protector, FORTIFY's twins, clang's bcmp for a memcmp that asks for equality, failed
# assertions, wide arithmetic.
symbols_of() {
	quiet='_GLOBAL_OFFSET_TABLE_|__stack_chk_fail|__assert_fail'
	quiet="$quiet|bcmp|__(mem|str)[a-z]+_chk|__(u?div|u?mod|mul)[a-z]*[0-9]"
	memory='malloc|calloc|realloc|free|abort|bsearch|mem(cpy|move|set|cmp|chr|rchr)'
	memory="$memory|str(n?len|n?cmp|r?chr|str|c?spn)"
	case $1 in
	# It writes keys as text, and converts the dates that it is given.
	base) echo "^($quiet|$memory|explicit_bzero|__explicit_bzero_chk|(__)?(gmtime(64)?_r|timegm(64)?))\$" ;;
	core | lib) echo "^($quiet|$memory)\$" ;;
	wire) echo "^($quiet|$memory|msgpack_[a-z0-9_]+|ntoh[ls])\$" ;;
	seal) echo "^($quiet|$memory|crypto_[a-z0-9_]+|sodium_[a-z0-9_]+|randombytes_buf_deterministic)\$" ;;
	directory) echo "^($quiet|$memory|qsort)\$" ;;
	codec | registry | api | front) echo . ;;
	esac
}

# Symbols that are refused although the line above admits them; $why is the reason. $answer_rooms
# may use the rest of C, but ask the system for nothing. (No command substitution: it
# is asked hundreds of times, and a process each is what this test would spend its time on.)
refused() {
	case " $answer_rooms " in *" $1 "*) set -- answer "$2" ;; esac
	case $1:$2 in
	answer:socket | answer:bind | answer:connect | answer:listen | answer:accept* | answer:send | \
		answer:sendto | answer:sendmsg | answer:recv | answer:recvfrom | answer:recvmsg | \
		answer:poll | answer:select | answer:open* | answer:read | answer:write | answer:close | \
		answer:fopen* | answer:fread* | answer:fwrite | answer:fgets* | answer:f?puts | \
		answer:puts | answer:printf | answer:__printf_chk | answer:fprintf | \
		answer:__fprintf_chk | answer:getenv | answer:getrandom | answer:getentropy | \
		answer:time | answer:clock_gettime | answer:gettimeofday | answer:fork | answer:system)
		why="it does no I/O and has no clock; the daemon does, and hands over" ;;
	wire:msgpack_unpack | wire:msgpack_unpack_next | wire:msgpack_unpacker_*)
		why="it sizes arrays before their items are seen; use wire/mp.h" ;;
	seal:crypto_*seed_keypair) return 1 ;;
	seal:crypto_*_keypair | seal:crypto_*_keygen | seal:crypto_pwhash_str*)
		why="it draws entropy of its own; take bytes from the host's stream" ;;
	*) return 1 ;;
	esac
}

# ---- include lines

# include_faults ROOM SRC: objections to the include lines below SRC/ROOM, with file and line.
include_faults() {
	find "$2/$1" -name '*.[ch]' | sort | xargs awk -v room="$1" \
		-v rooms="$(rooms_of "$1")" -v doors="$(doors_of "$1")" \
		-v headers="$(headers_of "$1" | tr '\n\t' '  ')" -v foreign="$foreign_headers" '
		function listed(name, list, skip_star,    i, n, word, words) {
			n = split(list, words, " ")
			for (i = 1; i <= n; i++) {
				word = words[i]
				if (skip_star && word == "*")
					continue
				gsub(/\./, "[.]", word)
				gsub(/\*/, ".*", word)
				if (name ~ "^" word "$")
					return 1
			}
			return 0
		}
		function fault(text) {
			file = FILENAME
			sub(/.*\/src\//, "", file)
			print "src/" file ":" FNR ": " text
		}
		/^[[:space:]]*#[[:space:]]*include/ && match($0, /[<"][^>"]+[>"]/) {
			mark = substr($0, RSTART, 1)
			name = substr($0, RSTART + 1, RLENGTH - 2)
			above = name
			sub(/\/.*/, "", above)
			if (mark == "\"") {
				if (name !~ /\//)
					fault("\"" name "\" lacks its room")
				else if (!listed(above, rooms) && !listed(name, doors))
					fault("room " room " may not include \"" name "\"")
			} else if (above == "kith") {
				if (!listed(name, doors))
					fault("room " room " may not include <" name ">")
			} else if (listed(name, foreign)) {
				if (!listed(name, headers, 1))
					fault("library header <" name "> does not belong in room " room)
			} else if (!listed(name, headers))
				fault("<" name "> is not among the C headers of room " room)
		}' /dev/null
}

# order_faults ROOM SRC: a source file that has a header of its own includes it before all others,
# so that the header is known to stand alone.
order_faults() {
	find "$2/$1" -name '*.c' | while read -r file; do
		[ -f "${file%.c}.h" ] && echo "$file"
	done | xargs awk '
		FNR == 1 {
			own = FILENAME
			sub(/\.c$/, ".h", own)
			sub(/.*\/src\//, "", own)
			done = 0
		}
		!done && /^#include/ && !/<config.h>/ {
			match($0, /[<"][^>"]+[>"]/)
			first = substr($0, RSTART + 1, RLENGTH - 2)
			if (first != own)
				print FILENAME ":" FNR ": includes " first " before " own
			done = 1
		}' /dev/null
}

# ---- symbols

# defined_in ROOM...: the names that these rooms' archives define.
defined_in() {
	for room; do
		$NM -g --defined-only "$top_builddir/.libs/libkith_$room.a" 2>/dev/null
	done | awk 'NF >= 3 { print $3 }' | sort -u
}

# symbol_faults ROOM FILE...: objections to what the objects or archives leave undefined.
symbol_faults() {
	room=$1
	shift
	# shellcheck disable=SC2046
	defined_in $(rooms_of "$room") >"$tmp/defined"
	if [ "$room" = directory ]; then # it reads its node through the public functions
		grep -o 'kith_[a-z0-9_]*' "$top_srcdir/src/lib/libkith.map" |
			sort -u -o "$tmp/defined" - "$tmp/defined"
	fi
	$NM -u "$@" 2>/dev/null | awk 'NF == 2 { print $2 }' | sort -u |
		comm -23 - "$tmp/defined" >"$tmp/outside"
	grep -vE "$(symbols_of "$room")" "$tmp/outside" |
		sed "s/.*/room $room may not use &()/"
	while read -r symbol; do
		if refused "$room" "$symbol"; then
			echo "room $room may not use $symbol(): $why"
		fi
	done <"$tmp/outside"
}

# global_faults FILE...: writable objects. Tables of pointers that the loader fills in and then
# write-protects (.data.rel.ro) are constants.
global_faults() {
	$OBJDUMP -t "$@" 2>/dev/null | awk '
		/:[[:space:]]+file format/ { file = $1; sub(/:$/, "", file) }
		$0 ~ /[[:space:]](\.data|\.bss|\.tdata|\.tbss|\*COM\*)/ && $0 ~ / O / &&
		$0 !~ /\.data\.rel\.ro/ { print file ": " $NF " is a writable global" }
		$0 ~ /\*COM\*/ && $0 !~ / O / { print file ": " $NF " is a writable global" }'
}

# ---- the claims

tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT

silent() { # NAME COMMAND...: the command has no objection to print.
	name=$1
	shift
	faults=$("$@")
	if [ -z "$faults" ]; then
		ok "$name"
	else
		not_ok "$name"
		diag "$faults"
	fi
}

loud() { # NAME COMMAND...: the command objects; for the mutants.
	name=$1
	shift
	if [ -n "$("$@")" ]; then ok "$name"; else not_ok "$name"; fi
}

for directory in "$top_srcdir"/src/*/; do
	room=$(basename "$directory")
	case " $all_rooms " in
	*" $room "*) ok "$room is in the table" ;;
	*) not_ok "$room is in the table" ;;
	esac
done

for room in $all_rooms; do
	[ -d "$top_srcdir/src/$room" ] || continue
	silent "$room includes only what it may" include_faults "$room" "$top_srcdir/src"
	silent "$room includes a file's own header first" order_faults "$room" "$top_srcdir/src"
done

# A struct tag of the core has one meaning in the whole tree.
tag_faults() { # SRC
	grep -rE '^struct kith_[a-z0-9_]+ [{]' --include='*.[ch]' "$1" | awk -v core="$1/core/" '
		{ count[$2]++ }
		index($0, core) == 1 { of_core[$2] = 1 }
		END { for (tag in of_core) if (count[tag] > 1) print "struct " tag " is defined twice" }'
}
silent "core shares no struct tag with another module" tag_faults "$top_srcdir/src"

# ldns is the DNS's alone: an archive of its own, so that nothing else of front needs it.
ldns_faults() { # SRC
	grep -rl --include='*.[ch]' '#[[:space:]]*include[[:space:]]*<ldns/' "$1/front" |
		grep -v '/dns[^/]*$' |
		sed "s|.*|& includes ldns, which only front's dns*.[ch] may|"
}
silent "front includes ldns for the DNS only" ldns_faults "$top_srcdir/src"
if [ -f "$top_builddir/.libs/libkith_dns.a" ] && [ -z "$SANITIZER" ]; then
	silent "the DNS does no I/O" symbol_faults front "$top_builddir/.libs/libkith_dns.a"
fi
needs_ldns() { $OBJDUMP -p "$1" 2>/dev/null | grep 'NEEDED.*libldns'; }
for program in "$top_builddir/.libs/kith" "$top_builddir/kith" "$top_builddir/.libs/libkith.so"; do
	[ -f "$program" ] && silent "${program##*/} does not need ldns" needs_ldns "$program"
done

# What the simulator knows of a node it reads as an application would, but for insiders and baselines.
# rotation.c and stored.c read the secret keys of a node, and no public function returns those.
inside_faults() { # SRC
	grep -rl --include='*.[ch]' '#[[:space:]]*include[[:space:]]*"core/node/node[.]h"' "$1/sim" |
		grep -Ev '/(insider[^/]*|baseline[.]c|rotation[.]c|stored[.]c)$' |
		sed "s|.*|& includes core/node/node.h, which only insiders, baselines and keys need|"
}
silent "sim looks into a node for insiders, baselines and keys only" inside_faults "$top_srcdir/src"

mesh_faults() { # SRC
	grep -rl --include='*.[ch]' -e '->mesh->' "$1" | grep -v '/core/mesh/' |
		sed "s|.*|& reads the state of the mesh: add a function to core/mesh/mesh.h|"
}
silent "only core/mesh reads the state of the mesh" mesh_faults "$top_srcdir/src"

# jansson is HTTP's alone, likewise.
jansson_faults() { # SRC
	grep -rl --include='*.[ch]' '#[[:space:]]*include[[:space:]]*<jansson' "$1/codec" |
		grep -v '/json_read\.c$' |
		sed "s|.*|& includes jansson, which only codec/json_read.c may|"
}
silent "codec includes jansson for bodies only" jansson_faults "$top_srcdir/src"
if [ -f "$top_builddir/.libs/libkith_http.a" ] && [ -z "$SANITIZER" ]; then
	silent "HTTP does no I/O" symbol_faults front "$top_builddir/.libs/libkith_http.a" \
		"$top_builddir/.libs/libkith_json_read.a"
fi

for room in $pure_rooms directory $answer_rooms; do
	archive=$top_builddir/.libs/libkith_$room.a
	if [ -n "$SANITIZER" ]; then
		skip "$room uses only what it may" "by design: a sanitizer adds symbols of its own"
	elif [ ! -f "$archive" ]; then
		not_ok "$room has an archive at $archive"
	else
		silent "$room uses only what it may" symbol_faults "$room" "$archive"
		case " $answer_rooms " in *" $room "*) continue ;; esac
		silent "$room has no writable global" global_faults "$archive"
	fi
done

# A copy of kithd has its secrets; posix_spawn() makes a process without one.
copy_faults() { # FILE
	$NM -u "$1" 2>/dev/null | awk '$2 ~ /^(fork|vfork|popen|system|daemon)(@.*)?$/ {
		print "the daemon may not use " $2 "(): posix_spawn() copies no secrets" }'
}
if [ -f "$top_builddir/.libs/libkith_daemon.a" ]; then
	silent "the daemon makes no copy of itself" copy_faults "$top_builddir/.libs/libkith_daemon.a"
fi

# ---- mutants: each breaks one rule and must be caught

mutant() { # ROOM NAME: source on standard input, compiled to $tmp/NAME.o
	mkdir -p "$tmp/src/$1"
	cat >"$tmp/src/$1/$2.c"
	# shellcheck disable=SC2086 # CC may carry flags
	$CC -O1 -fPIC -I"$top_srcdir/src" -I"$top_srcdir/include" -c "$tmp/src/$1/$2.c" \
		-o "$tmp/$2.o" 2>"$tmp/log" || { not_ok "mutant $2 compiles"; diag "$(cat "$tmp/log")"; }
}

mutant daemon copy <<'C'
int fork(void);
int daemon_copy(void); int daemon_copy(void) { return fork(); }
C
loud "a daemon that forks is caught" copy_faults "$tmp/copy.o"
mutant core clock <<'C'
#include <time.h>
long core_now(void); long core_now(void) { return (long)time(0); }
C
mutant core hidden_clock <<'C'
extern long time(long *);
long core_now(void); long core_now(void) { return time(0); }
C
mutant core stdio <<'C'
int puts(const char *);
void core_say(void); void core_say(void) { puts("hello"); }
C
mutant core entropy <<'C'
void randombytes_buf(void *, unsigned long);
void core_draw(void *p); void core_draw(void *p) { randombytes_buf(p, 8); }
C
mutant seal entropy2 <<'C'
void randombytes_buf(void *, unsigned long);
void seal_draw(void *p); void seal_draw(void *p) { randombytes_buf(p, 8); }
C
mutant seal keypair <<'C'
int crypto_sign_keypair(unsigned char *, unsigned char *);
void seal_pair(unsigned char *p); void seal_pair(unsigned char *p) { (void)crypto_sign_keypair(p, p); }
C
mutant wire decoder <<'C'
int msgpack_unpack_next(void *, const char *, unsigned long, unsigned long *);
int wire_read(void *p); int wire_read(void *p) { return msgpack_unpack_next(p, "", 0, 0); }
C
mutant api asks <<'C'
int open(const char *, int, ...);
int api_open(void); int api_open(void) { return open("/", 0); }
C
mutant directory upward <<'C'
#include "registry/offers.h"
const void *directory_first(void); const void *directory_first(void) { return kith_offers_at(0, 0); }
C
mutant core counter <<'C'
static int calls;
int core_count(void); int core_count(void) { return ++calls; }
C
mkdir -p "$tmp/src/front/rpc"
printf '#include <ldns/packet.h>\n' >"$tmp/src/front/rpc/conn.c"
mkdir -p "$tmp/src/sim/world"
printf '#include "core/node/node.h"\n' >"$tmp/src/sim/world/checker.c"
cp "$tmp/src/front/rpc/conn.c" "$tmp/src/front/dns_more.c"
mkdir -p "$tmp/src/base"
printf '#include "core/node/node.h"\n' >"$tmp/src/base/up.c"
printf '#include <string.h>\n#include "base/late.h"\n' >"$tmp/src/base/late.c"
: >"$tmp/src/base/late.h"
printf '%s\n' 'int core_fine(const char *, const char *);' '#include <string.h>' \
	'int core_fine(const char *a, const char *b) { return strcmp(a, b); }' | mutant core fine

echo 'struct kith_twin {' | tee "$tmp/src/core/twin.h" >"$tmp/src/api/twin.h"
loud "a struct tag with two meanings is caught" tag_faults "$tmp/src"
loud "a front end that includes ldns elsewhere is caught" ldns_faults "$tmp/src"
echo 'return n->mesh->is_hub;' >"$tmp/src/core/peek.h"
loud "a file that reads the state of the mesh is caught" mesh_faults "$tmp/src"
loud "a checker that looks into the node is caught" inside_faults "$tmp/src"
loud "a core that calls time() is caught by its include" include_faults core "$tmp/src"
loud "a core that calls time() is caught by its symbol" symbol_faults core "$tmp/clock.o"
loud "a core that declares time() by hand is caught" symbol_faults core "$tmp/hidden_clock.o"
loud "a core that prints is caught" symbol_faults core "$tmp/stdio.o"
loud "a core that draws entropy is caught" symbol_faults core "$tmp/entropy.o"
loud "a seal that draws entropy is caught" symbol_faults seal "$tmp/entropy2.o"
loud "a seal that makes keys from entropy is caught" symbol_faults seal "$tmp/keypair.o"
loud "a wire that uses the allocating decoder is caught" symbol_faults wire "$tmp/decoder.o"
loud "a call that opens a file is caught" symbol_faults api "$tmp/asks.o"
loud "a directory that uses the registry is caught by its include" include_faults directory "$tmp/src"
loud "a directory that uses the registry is caught by its symbol" symbol_faults directory "$tmp/upward.o"
loud "a core with a static counter is caught" global_faults "$tmp/counter.o"
loud "a base that includes core is caught" include_faults base "$tmp/src"
loud "a header that comes late is caught" order_faults base "$tmp/src"
silent "a core that compares strings is not caught" symbol_faults core "$tmp/fine.o"

done_testing
